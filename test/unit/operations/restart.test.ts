import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'
import {HttpClient} from '../../../src/client/http/client.ts'
import {clock} from '../../../src/lib/clock.ts'
import {LeaseHeldError, listInterrupted, RestartJournal} from '../../../src/operations/restart/journal.ts'
import {describeOutOfService, type NodeCommand} from '../../../src/operations/restart/nodes.ts'
import {planRestart, type RestartOptions} from '../../../src/operations/restart/plan.ts'
import {canStop, isBack, isComplete} from '../../../src/operations/restart/readiness.ts'
import {RestartRun} from '../../../src/operations/restart/restart.ts'
import {StepFailed, Waiter} from '../../../src/operations/restart/wait.ts'
import {useFakeClock} from '../../helpers/clock.ts'
import {createTestContext} from '../../helpers/context.ts'
import {FakeCluster} from '../../helpers/fake_cluster.ts'
import {connectToMock} from '../../helpers/mock_client.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {createSettings} from '../../helpers/settings.ts'

mockNetwork()

let cluster: FakeCluster
let client: HttpClient
beforeEach(() => {
  useFakeClock()
  cluster = new FakeCluster()
  client = connectToMock('http://mq3:15672')
})

const toCommand = (text: string, action = (): unknown => undefined): NodeCommand => ({
  argv: [text],
  text,
  run: async () => void (await action()),
})
const options: RestartOptions = {
  template: [],
  resolveCommands: async (node) => ({restart: toCommand(node)}),
  targetVersion: undefined,
  allowsLoss: false,
  enablesFeatureFlags: false,
  trustedChecksums: [],
  timeoutMs: 5000,
}
const progress = {fingerprint: '', startedAt: 0, done: [], current: null}

function respond(suffix: string, status: number, body: object): void {
  cluster.onRequest = (request) => (request.endsWith(suffix) ? [status, body] : undefined)
}

function startOtherRun(): void {
  const name = 'rmqctl-restarting-other'
  cluster.users.set(name, {name, tags: ['checksum']})
  cluster.globalParameters.set(name, {...progress, heartbeat: 1})
}

describe('a node that is to stop', () => {
  const check = () => canStop('rabbit@mq1', options, null)(client)

  function addMember(fields: object): void {
    cluster.addQueue('q', 'quorum')
    const leader = {'Node Name': 'rabbit@mq1', 'Raft State': 'leader', 'Last Written': 1}
    respond('/status', 200, [leader, {...leader, 'Node Name': 'rabbit@mq2', 'Raft State': 'follower', ...fields}])
  }

  it('is not held up by replicas that have caught up', async () => {
    addMember({})
    expect(await check()).toEqual([])
  })

  it.each<[string, () => unknown]>([
    [
      'is down',
      () => cluster.addQueue('q', 'classic', {node: 'rabbit@mq2', state: 'down', slave_nodes: ['rabbit@mq1']}),
    ],
    [
      'has no running member on rabbit@mq2',
      () => cluster.addQueue('q', 'stream', {online: ['rabbit@mq1', 'rabbit@mq3']}),
    ],
    ['is crashed', () => cluster.addQueue('q', 'stream', {state: 'crashed'})],
    [
      'does not report the state of its members',
      () => {
        const queue = cluster.addQueue('q', 'quorum')
        cluster.onRequest = (request) => {
          if (request.endsWith('/status')) return [500]
          return request === 'GET /queues/q' ? [200, queue] : undefined
        }
      },
    ],
    ['is in state recover', () => addMember({'Raft State': 'recover'})],
    ['is not a voter yet', () => addMember({Membership: 'promotable'})],
  ])('waits for a replicated queue: %s', async (reason, arrange) => {
    arrange()
    expect(await check()).toEqual([expect.stringContaining(reason)])
  })

  it('is refused for transient messages that nobody consumes', async () => {
    cluster.addQueue('q', 'classic', {messages: 3, message_bytes: 30})
    await expect(check()).rejects.toThrow(StepFailed)
  })

  it('is asked itself whether it is critical for a quorum', async () => {
    client = HttpClient.connect(createSettings(['http://mq3:15672', 'http://mq1:15672']))
    onTestFinished(() => client.close())
    cluster.onRequest = (request, {name}) =>
      request.endsWith('quorum-critical') && name === 'rabbit@mq1'
        ? [503, {status: 'failed', reason: 'critical'}]
        : undefined
    expect(await check()).toEqual(['the quorum check failed: critical'])
  })
})

describe('a node that has restarted', () => {
  it.each<[string, () => unknown]>([
    ['does not accept clients', () => (cluster.node('mq1').startedAt = Date.now())],
    [
      "vhost '/' is not running",
      () => respond('/vhosts', 200, [{name: '/', cluster_state: {'rabbit@mq1': 'stopped'}}]),
    ],
    ['is down', () => cluster.addQueue('q', 'classic', {state: 'down'})],
  ])('is not back yet: %s', async (reason, arrange) => {
    const node = {
      name: 'rabbit@mq1',
      version: undefined,
      status: 'pending',
      commands: {restart: toCommand('restart')},
    } as const
    const check = isBack(node, {version: '4.2.5', pid: 'earlier', uptimeMs: 0}, options, clock.now())
    expect(await check(client)).toEqual([])
    arrange()
    expect(await check(client)).toEqual([expect.stringContaining(reason)])
  })

  it('is out of service until it reports its version', () => {
    expect(
      describeOutOfService({
        name: 'a',
        isRunning: true,
        isDrained: false,
        acceptsClients: true,
        partitions: [],
        process: undefined,
      }),
    ).toBe('node a reports no statistics')
  })
})

describe('the last check before the feature flags', () => {
  it('fails for a node with the old version', async () => {
    await expect(isComplete({...options, targetVersion: '4.3'})(client)).rejects.toThrow('instead of 4.3')
  })

  it('waits for a node that is down', async () => {
    cluster.stop(cluster.node('mq1'))
    expect(await isComplete(options)(client)).toEqual(['node rabbit@mq1 is down'])
  })
})

describe('the journal of a restart', () => {
  async function open(): Promise<RestartJournal> {
    const journal = new RestartJournal(client, progress, [])
    await journal.open()
    return journal
  }

  it('deletes only the users that earlier runs have left', async () => {
    for (const name of ['app', 'rmqctl-restarting-earlier']) cluster.users.set(name, {name, tags: []})
    const {name} = await open()
    expect([...cluster.users.keys()]).toEqual(['app', name])
  })

  it('is not written again if another run has deleted it during a suspension', async () => {
    const journal = await open()
    cluster.globalParameters.clear()
    vi.setSystemTime(Date.now() + 60_000)
    await expect(journal.save()).rejects.toThrow(LeaseHeldError)
    expect(cluster.globalParameters.size).toBe(0)
  })

  it('is ignored under a name that rmqctl could not have generated', async () => {
    cluster.globalParameters.set('rmqctl-restarting-x; reset', {...progress, heartbeat: null})
    expect(await listInterrupted(client)).toEqual([])
    cluster.globalParameters.set('rmqctl-restarting-x', {...progress, heartbeat: null})
    expect(await listInterrupted(client)).toHaveLength(1)
  })
})

describe('a run', () => {
  /** Runs a plan for one node. @returns the commands that were run */
  async function restart(
    nodeName: string,
    onDrain: () => unknown,
    signal = new AbortController().signal,
  ): Promise<string[]> {
    const steps: string[] = []
    const commands = {drain: toCommand('drain', onDrain), restart: toCommand('restart'), revive: toCommand('revive')}
    const plan = await planRestart(client, {...options, resolveCommands: async () => commands})
    const context = {
      io: createTestContext().io,
      signal,
      onStep: (text: string) => steps.push(text.replace(/.* /, '')),
      onRestarted() {},
    }
    await new RestartRun(
      client,
      {...plan, nodes: plan.nodes.filter(({name}) => name === nodeName)},
      options,
      context,
    ).run()
    return steps
  }

  it('drains no node that it cannot record in the journal', async () => {
    cluster.onRequest = (request) =>
      request.startsWith('PUT /global') && cluster.globalParameters.size > 0 ? [400, {reason: 'refused'}] : undefined
    expect(await restart('rabbit@mq1', () => {})).toEqual([])
    cluster.onRequest = () => undefined
    expect(await restart('rabbit@mq1', () => {})).toContain('drain')
  })

  it('does not restart the node of its only URL after a signal during the drain', async () => {
    const controller = new AbortController()
    const drain = () => {
      cluster.node('mq3').isDrained = true
      controller.abort('SIGINT')
    }
    expect(await restart('rabbit@mq3', drain, controller.signal)).toEqual(['drain', 'revive'])
  })

  it('neither restarts nor revives a node once another run has taken over during the drain', async () => {
    const save = vi.spyOn(RestartJournal.prototype, 'save')
    onTestFinished(() => save.mockRestore())
    const drain = async () => {
      cluster.node('mq1').isDrained = true
      startOtherRun()
      // This triggers a heartbeat, and awaits it.
      vi.advanceTimersByTime(2000)
      await Promise.allSettled(save.mock.results.map(({value}) => value))
    }
    expect(await restart('rabbit@mq1', drain)).toEqual(['drain'])
  })

  it('does not go on after a signal, even if its check has passed', async () => {
    const waiter = new Waiter(client, createTestContext().io, AbortSignal.abort('SIGINT'), 5000)
    await expect(waiter.until('it is safe to stop', async () => [])).rejects.toThrow('interrupted by SIGINT')
  })
})
