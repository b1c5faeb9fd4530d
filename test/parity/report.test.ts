import {stripVTControlCharacters} from 'node:util'

import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {compareOutcomes, pollComparison} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, recordDifference, runRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'

const version = inject('version')
const vhost = 'report ä/b "c"'
const path = encodeURIComponent(vhost)

beforeAll(async () => {
  await callApi(broker, 'PUT', `/vhosts/${path}`, {})
  await callApi(broker, 'PUT', `/permissions/${path}/guest`, {configure: '.*', write: '.*', read: '.*'})
  await callApi(broker, 'PUT', `/queues/${path}/a%2Fb`, {durable: true})
  await callApi(broker, 'PUT', `/policies/${path}/p`, {pattern: '^x', definition: {'max-length': 5}})
})
afterAll(() => callApi(broker, 'DELETE', `/vhosts/${path}`))

/** Splits a report into parts by their first lines. Parts of two vhosts with the same first line are merged. */
function partsOf(stdout: string): Map<string, string> {
  const text = stripVTControlCharacters(stdout).replace(/Timeout: 60\.0 seconds \.\.\.\n/g, '')
  const banner = /^(?:Status of|Cluster status of|Application environment|Listing|Command line arguments).*\.\.\.$/m
  const heads = text.match(new RegExp(banner, 'gm')) ?? []
  const bodies = text.split(new RegExp(banner, 'gm')).slice(1)
  return new Map(heads.map((head, index) => [head, bodies[index] ?? '']))
}

const beyond = /^(Command line arguments|Listing RabbitMQ-specific environment)/

describe('report', () => {
  compareOutcomes(broker, [
    {args: ['report', 'surplus']},
    {args: ['report', '--dry-run']},
    {args: ['report', '--formatter', 'json']},
  ])

  it('prints the sections of rabbitmqctl, with the same text where it cannot change', () =>
    pollComparison(async () => {
      const [rmqctlOutcome, rabbitmqctlOutcome] = await Promise.all([
        runRmqctl(broker, ['report'], asRmqctl),
        runRabbitmqctl(broker, ['report']),
      ])
      recordDifference('the API does not expose the command line or environment variables')
      expect(rmqctlOutcome.exitCode).toBe(0)
      expect(rmqctlOutcome.stdout.split('\n')[0]).toBe(rabbitmqctlOutcome.stdout.split('\n')[0])
      const [actual, expected] = [rmqctlOutcome, rabbitmqctlOutcome].map(({stdout}) => partsOf(stdout)) as [
        Map<string, string>,
        Map<string, string>,
      ]
      const missing = [...expected.keys()].filter((head) => !actual.has(head))
      const isExempt = (head: string) => beyond.test(head) || /parameters/.test(head)
      expect(missing.filter((head) => !isExempt(head))).toEqual([])
      for (const name of ['command_line_arguments', 'os_env'])
        expect(rmqctlOutcome.stderr).toContain(`Warning: the report omits ${name}: `)
      if (missing.some((head) => /parameters/.test(head)))
        expect(rmqctlOutcome.stderr).toContain('the report omits list_parameters')

      const rows = (text = '') => text.split('\n').filter(Boolean).sort()
      for (const [head, text] of expected) {
        if (!actual.has(head) || /^(Status|Application|Listing (queues|connections|channels))/.test(head)) continue
        expect([head, ...rows(actual.get(head))]).toEqual([head, ...rows(text)])
      }
      const header = (text = '') => text.split('\n')[1]
      const queues = `Listing queues for vhost ${vhost} ...`
      // rabbitmqctl 3.12 and 3.13 print the columns of mirrors twice.
      const repeated = ['3.12.13', '3.13.7'].includes(version) ? '\tslave_pids\tsynchronised_slave_pids' : ''
      expect(header(actual.get(queues)) + repeated).toBe(header(expected.get(queues)))
      expect(actual.get(queues)).toMatch(/^a\/b\ttrue\tfalse\t/m)
      if (version !== '3.10.8') expect([...actual.keys()].join()).toContain('Application environment')
    }))

  it('prints neither banners nor column names with -s', async () => {
    const {stdout, exitCode} = await runRmqctl(broker, ['-s', 'report'])
    expect(exitCode).toBe(0)
    expect(stdout).not.toMatch(/^(Listing|Status of|source_name|user\tconfigure)/m)
    expect(stdout).toMatch(/^guest\t\.\*\t\.\*\t\.\*$/m)
  })
})
