import {expect, it} from 'vitest'

import {management, mockNodes, mockOverview, origin} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, runAs} from '../../../helpers/run.ts'
import {manifest} from '../../../helpers/sources.ts'

mockNetwork()

const unknown = {exitCode: 3, stdout: expect.stringMatching(/^RABBITMQ UNKNOWN - [^|\n]+\n$/), stderr: ''}

it('is supported by every health check of the management API', () => {
  const checks = Object.values(manifest.commands).filter(({id, viaReason}) => /\bcheck_/.test(id) && !viaReason)
  expect(checks.filter(({supportsNagios}) => !supportsNagios).map(({id}) => id)).toEqual(['check_upgrade'])
})

it.each([
  '-q',
  'diagnostics',
  'chek_queue jobs',
  'check_queue',
  'check_queue jobs --max nothing=1',
  'delete_queue jobs',
  'await ping',
  'ping --dry-run',
  'ping --json',
  'ping --profile prod-*',
  'ping --pasword hunter2',
])('%s is UNKNOWN, and sends no request', async (line) => {
  for (const flags of ['--formatter nagios', '--formatter=NAGIOS', '-o nagios'])
    for (const program of ['rmqctl', ...(line.includes('*') ? [] : ['rabbitmqctl'])])
      expect(await runAs(program, {}, ...`${flags} ${line}`.split(' '))).toEqual(unknown)
})

it("is never passed to the node's CLI tool", async () => {
  management().get('/api/overview').query(true).reply(503, {})
  expect(await run('ping', '-o', 'nagios', '--via', 'true', '--via-always')).toEqual(unknown)
})

it('reports a node that is down as CRITICAL', async () => {
  mockOverview()
  mockNodes({'rabbit@one': true, 'rabbit@two': false})
  expect(await run('ping', '-o', 'nagios', '--url', origin, '-n', 'rabbit@two')).toMatchObject({
    exitCode: 2,
    stdout: expect.stringContaining('CRITICAL - Node rabbit@two is not running'),
  })
})

it('truncates a long message between two characters', async () => {
  const {stdout} = await run('€'.repeat(2000), '-o', 'nagios')
  expect(stdout).toMatch(/€\.{3}\n$/)
  expect(Buffer.byteLength(stdout)).toBeLessThan(750)
})

it('is in the help and the completions of checks only', async () => {
  for (const [command, isOffered] of Object.entries({doctor: true, list_queues: false})) {
    expect((await run('help', command)).stdout.includes('nagios')).toBe(isOffered)
    expect((await run('__complete', command, '--formatter', '')).stdout.includes('nagios')).toBe(isOffered)
  }
})
