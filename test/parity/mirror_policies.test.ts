import {afterAll, beforeAll, describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {compareOutcomes, compareRows} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {createToolLink, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const hasMirroring = !isVersionAtLeast('4.0')
/** Only 3.13 has both the commands and policies that mirror. */
const isComparable = hasMirroring && isVersionAtLeast('3.13')
const tool = 'rabbitmq-diagnostics'
const link = createToolLink(tool)
const check = 'check_if_cluster_has_classic_queue_mirroring_policy'
const lists = ['list_policies_with_classic_queue_mirroring', 'list_operator_policies_with_classic_queue_mirroring']

describe.runIf(hasMirroring)('policies that mirror classic queues', () => {
  const vhost = 'mip a/ä'
  const segment = encodeURIComponent(vhost)
  beforeAll(async () => {
    await callApi(broker, 'PUT', `/vhosts/${segment}`, {})
    const both = {pattern: '^m', definition: {'ha-mode': 'all', 'ha-sync-mode': 'manual', 'max-length': 5}, priority: 3}
    await callApi(broker, 'PUT', `/policies/${segment}/both`, {...both, 'apply-to': 'queues'})
    await callApi(broker, 'PUT', `/policies/${segment}/${encodeURIComponent('only "ä"')}`, {
      pattern: '^o',
      definition: {'ha-mode': 'exactly', 'ha-params': 2},
    })
  })
  afterAll(() => callApi(broker, 'DELETE', `/vhosts/${segment}`))

  if (isComparable) {
    const differs = {
      reason: 'the RabbitMQ tool prints a definition as a list of pairs',
      stdout: /"definition":\{"ha-mode":/,
    }
    compareRows(broker, [
      ...lists.flatMap((name) => [
        {tool, args: [name]},
        {tool, args: [name, '--formatter', 'table']},
      ]),
      {tool, args: [lists[0] as string, '--formatter', 'json'], differs},
    ])
    compareOutcomes(broker, [{tool, args: [check]}])
  }

  it('are listed, and removed without other settings', async () => {
    const listed = await runRmqctl(broker, ['-s', lists[0] as string], {link})
    expect(listed.stdout.split('\n').filter((row) => row.startsWith(vhost))).toHaveLength(2)
    const failed = await runRmqctl(broker, [check], {link})
    expect(failed.exitCode).toBe(69)
    expect(failed.stderr).toContain('Policy only "ä" enables classic queue mirroring\n')
    expect(await runRmqctl(broker, ['remove_classic_queue_mirroring_from_policies', '-q'])).toMatchObject({
      exitCode: 0,
      stderr: '',
    })
    const {body} = await callApi(broker, 'GET', `/policies/${segment}`)
    expect(body).toEqual([
      {vhost, name: 'both', pattern: '^m', 'apply-to': 'queues', definition: {'max-length': 5}, priority: 3},
    ])
  })
})

describe('without such policies', () => {
  if (isComparable)
    compareOutcomes(
      broker,
      [...lists, check].map((name) => ({tool, args: [name]})),
    )

  for (const name of lists)
    it(`${name} prints an empty list`, async () => {
      expect(await runRmqctl(broker, ['-q', name], {link})).toEqual({exitCode: 0, stdout: '\n', stderr: ''})
    })

  it(`${check} passes`, async () => {
    const stdout = 'Cluster reported no policies that enable classic queue mirroring\n'
    expect(await runRmqctl(broker, ['-q', check], {link})).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it.skipIf(hasMirroring)('the check of rabbitmqctl fails, because the node lacks its function', async () => {
    const {exitCode, stderr} = await broker.tool(tool, [check])
    expect(exitCode).toBe(69)
    expect(stderr).toContain('undef')
  })
})
