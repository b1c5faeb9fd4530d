import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, describe, expect, it} from 'vitest'
import {useFakeClock} from '../helpers/clock.ts'

import {accessRefused, FakeBroker} from '../helpers/fake_broker.ts'
import {run} from '../helpers/run.ts'

const directory = mkdtempSync(join(tmpdir(), 'upgrade-'))
afterAll(() => rmSync(directory, {recursive: true}))

function write(name: string, text: string): string {
  const file = join(directory, name)
  writeFileSync(file, text)
  return file
}

const exported = {
  rabbit_version: '3.10.8',
  rabbitmq_version: '3.10.8',
  users: [],
  vhosts: [{name: '/'}],
  permissions: [],
  topic_permissions: [],
  parameters: [],
  global_parameters: [],
  exchanges: [],
  bindings: [],
  policies: [
    {vhost: '/', name: 'ha', pattern: '^q', 'apply-to': 'queues', definition: {'ha-mode': 'all'}, priority: 0},
  ],
  queues: [
    {name: 'q1', vhost: '/', durable: true, auto_delete: false, arguments: {}},
    {name: 'tmp', vhost: '/', durable: false, auto_delete: false, arguments: {}},
  ],
}

describe('check_upgrade', () => {
  it('exits with 64 for a version that it does not know', async () => {
    const {exitCode, stdout, stderr} = await run('check_upgrade', '5.0')
    expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
    expect(stderr).toContain(
      'unknown RabbitMQ version 5.0. Known series: 3.11, 3.12, 3.13, 4.0, 4.1, 4.2, 4.3 and 4.4.\n',
    )
  })

  it('checks an export without a broker', async () => {
    const file = write('export.json', JSON.stringify(exported))
    const {exitCode, stdout, stderr} = await run('check_upgrade', '4.3', '--file', file)
    expect({exitCode, stderr}).toEqual({exitCode: 69, stderr: '3 problems must be fixed before the upgrade.\n'})
    const [heading, blank, ...lines] = stdout.split('\n')
    expect([heading, blank]).toEqual([`${file} · RabbitMQ 3.10.8 → 4.3 · via 3.11, 3.12, 3.13, 4.2.8 and 4.2`, ''])
    expect(lines[0]).toMatch(/^blocker +queue "tmp" is neither durable nor exclusive, /)
    expect(stdout).toMatch(/^breaking {2}queue "q1" is mirrored.*\n {12}rmqctl convert_queues -p \/ --dry-run\n/m)
    expect(stdout).toMatch(/^unknown {3}feature flags, .* also check the running cluster$/m)
  })

  it('finds too many wildcards in a binding of amq.topic, which exports do not define', async () => {
    const binding = {
      vhost: '/',
      source: 'amq.topic',
      destination: 'q1',
      destination_type: 'queue',
      routing_key: '#.#.#',
    }
    const file = write('export.json', JSON.stringify({...exported, bindings: [binding]}))
    expect((await run('check_upgrade', '4.3', '--file', file)).stdout).toMatch(/^breaking +exchange "amq.topic" has /m)
    expect((await run('check_upgrade', '4.3.4', '--file', file)).stdout).not.toContain('amq.topic')
  })

  it('prints machine-readable findings', async () => {
    const file = write('export.json', JSON.stringify({...exported, policies: []}))
    const {exitCode, stdout} = await run('check_upgrade', '4.3', '--file', file, '--formatter', 'json')
    const {findings, ...head} = JSON.parse(stdout)
    expect(exitCode).toBe(69)
    expect(head).toEqual({
      cluster: file,
      from: '3.10.8',
      to: '4.3',
      path: ['3.11', '3.12', '3.13', '4.2.8', '4.2', '4.3'],
    })
    expect(findings[0]).toEqual({
      category: 'blocker',
      severity: 'error',
      rule: 'transient-queues',
      clients: [],
      message: expect.stringMatching(/^is neither durable nor exclusive/),
      objects: [{kind: 'queue', vhost: '/', name: 'tmp'}],
      command: 'rmqctl list_queues -p / --where durable=false --where exclusive=false name messages consumers',
    })
    const csv = await run('check_upgrade', '4.3', '--file', file, '--formatter', 'csv')
    expect(csv.stdout).toMatch(
      /^"category","rule","detail","advice"\n"blocker","transient-queues","queue ""tmp"" is neither/,
    )
  })

  it('defaults to the next version on the upgrade path', async () => {
    const advice = async (version: string) => {
      const file = write('export.json', JSON.stringify({...exported, policies: [], rabbitmq_version: version}))
      const {exitCode, stdout} = await run('check_upgrade', '--file', file)
      const lines = stdout.replaceAll(file, 'FILE').split('\n')
      return [exitCode, lines[0], lines.at(-2)]
    }
    const fullPathHint = 'To check the full upgrade path: rmqctl check_upgrade 4.4 --file FILE'
    expect(await advice('3.13.7')).toEqual([0, 'FILE · RabbitMQ 3.13.7 → 4.2.8', fullPathHint])
    expect(await advice('4.2.1')).toEqual([
      69,
      'FILE · RabbitMQ 4.2.1 → 4.4',
      expect.not.stringContaining('upgrade path'),
    ])
    expect(await advice('4.4.2')).toEqual([
      0,
      'FILE · RabbitMQ 4.4.2',
      expect.stringContaining('knows no series after 4.4'),
    ])
  })

  it('reads other definitions files too, as if they were for the oldest version', async () => {
    const file = write(
      'orders.yaml',
      'queues:\n- name: legacy\n  auto_delete: true\n  arguments: {x-queue-version: 1}\n',
    )
    const {exitCode, stdout} = await run('check_upgrade', '4.3', '--file', file)
    expect(exitCode).toBe(69)
    expect(stdout).toContain(' · RabbitMQ 3.10 → 4.3 · ')
    expect(stdout).toMatch(/^breaking {2}queue "legacy" has x-queue-version/m)
  })

  it('finds the queue type "undefined" and missing permissions in an export of rabbitmqctl', async () => {
    const definitions = {
      ...exported,
      rabbitmq_version: '3.13.7',
      policies: [],
      vhosts: [{name: '/', metadata: {default_queue_type: 'undefined'}}],
      queues: [{...exported.queues[0], type: 'classic', arguments: {'x-queue-type': 'undefined'}}],
      exchanges: [{name: 'events', vhost: '/', type: 'topic'}],
      permissions: [{user: 'web', vhost: '/', configure: '', write: '^events$', read: ''}],
    }
    const {exitCode, stdout} = await run(
      'check_upgrade',
      '4.2',
      '--file',
      write('export.json', JSON.stringify(definitions)),
    )
    expect(exitCode).toBe(69)
    expect(stdout).toMatch(/^breaking {2}queue "q1" has x-queue-type "undefined"/m)
    expect(stdout).toMatch(/^change +vhost "\/" has the default queue type "undefined"/m)
    expect(stdout).toMatch(/^unknown +whether clients of user "web" passively declare/m)
  })

  it('exits with 65 for a file that it cannot read', async () => {
    const {exitCode, stderr} = await run('check_upgrade', '4.3', '--file', join(directory, 'nope.json'))
    expect({exitCode, stderr}).toEqual({
      exitCode: 65,
      stderr: `Error: ${join(directory, 'nope.json')}: there is no such file.\n`,
    })
  })
})

describe('check_upgrade of a file with ha-mode', () => {
  const value = {pattern: '^unused$', 'apply-to': 'queues', definition: {'ha-mode': 'all'}, priority: 0}

  it.each([
    ['policy', {policies: [{vhost: '/', name: 'ha', ...value}]}],
    ['operator policy', {policies: [], parameters: [{vhost: '/', name: 'ha', component: 'operator_policy', value}]}],
  ])('fails for a %s that matches no queue', async (kind, definitions) => {
    const file = write('export.json', JSON.stringify({...exported, rabbitmq_version: '3.13.7', ...definitions}))
    const {exitCode, stdout} = await run('check_upgrade', '4.2', '--file', file)
    expect(exitCode).toBe(69)
    expect(stdout).toMatch(new RegExp(`blocker +${kind} "ha" has ha-mode`))
    expect(stdout).toContain('rmqctl remove_classic_queue_mirroring_from_policies\n')
  })
})

describe('check_upgrade on a degraded cluster', () => {
  function createBroker(version?: string): FakeBroker {
    const broker = new FakeBroker(version)
    broker.on(/^GET \/config\/effective/, () => accessRefused)
    return broker
  }

  it('does not pass while a node is down, even if there is nothing to upgrade', async () => {
    createBroker('4.3.6').on(/^GET \/nodes$/, () => [200, [{name: 'rabbit@two', running: false}]])
    const {exitCode, stdout} = await run('check_upgrade', '4.3')
    expect(exitCode).not.toBe(0)
    expect(stdout).toContain('rabbit@two is down')
    expect(stdout).not.toContain('nothing to upgrade')
  })

  it.each([
    ['4.3.6', [], '4.3.6 → 4.4'],
    ['4.3.6', ['4.3'], 'There is nothing to upgrade.'],
    ['4.4.2', [], 'rmqctl knows no series after 4.4.'],
    ['4.5.0', [], 'rmqctl knows no series after 4.4.'],
  ])('on %s with the arguments %j, prints %s', async (version, args, text) => {
    createBroker(version)
    expect(await run('check_upgrade', ...args)).toMatchObject({exitCode: 0, stdout: expect.stringContaining(text)})
  })

  it('starts from the version of the oldest node', async () => {
    const nodes = ['4.3.6', '4.2.5'].map((version, i) => ({
      name: `n${i}`,
      running: true,
      applications: [{name: 'rabbit', version}],
    }))
    createBroker('4.3.6').on(/^GET \/nodes$/, () => [200, nodes])
    const {stdout} = await run('check_upgrade')
    expect(stdout.split('\n')[0]).toMatch(/4\.2\.5.* 4\.4/)
    expect(stdout).toContain('The nodes run different versions')
  })

  it.each(['4.2.5', '4.3.6'])('names the checks that it skips on %s without statistics', async (version) => {
    const broker = createBroker()
    broker.on(/^GET \/overview/, () => [200, {cluster_name: 'mq', rabbitmq_version: version, disable_stats: true}])
    const refusal = {error: 'bad_request', reason: 'Stats in management UI are disabled on this node'}
    if (version === '4.2.5') broker.on(/^GET \/channels\/none/, () => [400, refusal])
    expect((await run('check_upgrade')).stdout).toMatch(/were\s+not\s+checked:\s+statistics\s+are\s+disabled/)
  })

  it('reports that it cannot see drained nodes before 3.11.19', async () => {
    useFakeClock()
    createBroker('3.10.8').on(/^GET \/nodes$/, () => [200, ['n1', 'n2'].map((name) => ({name, running: true}))])
    expect((await run('check_upgrade')).stdout).toContain('maintenance mode was not checked: RabbitMQ 3.10.8')
  })
})
