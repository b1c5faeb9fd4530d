import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.js'
import {broker} from '../helpers/live/shared_broker.js'
import {createToolLink, runRmqctl} from '../helpers/live/tools.js'

const isOld = inject('release') === '3.10.8'
const link = createToolLink('rabbitmq-diagnostics')
const check = 'check_if_cluster_has_classic_queue_mirroring_policy'
const lists = ['list_policies_with_classic_queue_mirroring', 'list_operator_policies_with_classic_queue_mirroring']

/** The releases that have these commands, 3.13 and later, cannot run here with policies that mirror. */
describe.runIf(isOld)('policies that mirror classic queues', () => {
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
  for (const name of lists)
    it(`${name} prints an empty list`, async () => {
      expect(await runRmqctl(broker, ['-q', name], {link})).toEqual({exitCode: 0, stdout: '\n', stderr: ''})
    })

  it(`${check} passes`, async () => {
    const stdout = 'Cluster reported no policies that enable classic queue mirroring\n'
    expect(await runRmqctl(broker, ['-q', check], {link})).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it.skipIf(isOld)('the check of the original fails, because the node lacks its function', async () => {
    const {exitCode, stderr} = await broker.tool('rabbitmq-diagnostics', [check])
    expect(exitCode).toBe(69)
    expect(stderr).toContain('undef')
  })
})
