// @versions 3.10.8

import {mkdtempSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterAll, afterEach, beforeAll, describe, expect, inject, it} from 'vitest'

import * as users from '../../src/client/api/users/index.ts'
import * as vhosts from '../../src/client/api/vhosts/index.ts'
import {HttpClient} from '../../src/client/http/client.ts'
import {path} from '../../src/client/http/path.ts'
import {ToolError} from '../../src/lib/errors.ts'
import {callApi} from '../helpers/broker/api.ts'
import {type Broker, type Cluster, type CommandOutcome, startCluster} from '../helpers/broker/index.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {runRmqctl, runRmqctlInNewProcess} from '../helpers/live/tools.ts'
import {createSettings} from '../helpers/settings.ts'
import {TcpProxy} from '../helpers/tcp_proxy.ts'
import {
  createReadArgs,
  createWrite,
  findViolations,
  hasParameter,
  hasTag,
  type IterationResult,
  isWriteRequest,
  listWorkloadUsers,
  unknownOutcomePattern,
} from './failover_workload.ts'

const iterationCount = 500
const isRead = (request: string) => !isWriteRequest(request)

/** Exports the definitions of a node as text that does not depend on their order. */
async function definitionsOf(node: Broker): Promise<string> {
  const definitions = Object.values(await sendRequest(node, 'GET', '/definitions')).flat()
  return definitions
    .map((each) => JSON.stringify(each))
    .sort()
    .join('\n')
}

// Each test uses the cluster as the one before has left it. On a slow disk, every change takes three nodes a long time.
describe('several endpoints of a cluster of three nodes', {timeout: 900_000}, () => {
  let cluster: Cluster
  let proxies: TcpProxy[]
  let pids: number[]
  const killed = new Set<number>()

  beforeAll(async () => {
    cluster = await startCluster({version: inject('version'), size: 3})
    proxies = cluster.nodes.map(({managementPort}) => new TcpProxy(managementPort))
    await Promise.all(proxies.map((gate) => gate.open()))
    pids = await Promise.all(cluster.nodes.map(pidOf))
    const users = listWorkloadUsers(iterationCount).map((name) => ({name, password_hash: '', tags: ''}))
    await callApi(cluster.nodes[0], 'POST', '/definitions', {users})
  })
  afterEach(() => {
    for (const gate of proxies) gate.reset()
  })
  afterAll(async () => {
    for (const gate of proxies ?? []) gate.close()
    await cluster?.stop()
  })

  async function pidOf(broker: Broker) {
    const {stdout} = await broker.rabbitmqctl('-q', 'eval', 'list_to_integer(os:getpid()).')
    return Number(stdout)
  }

  const urls = () => proxies.map(({url}) => url)
  const line = (args: string[]) => [...urls().flatMap((url) => ['--url', url]), ...args]
  const through = (args: string[]) => runRmqctl(cluster.nodes[0], line(args))
  const signal = (index: number, name: NodeJS.Signals) => process.kill(pids[index] as number, name)

  /** Runs `act` on the node, or drops the response, at the next request that matches. */
  function onNextRequest(fits: (request: string) => boolean, act: (index: number, cut: () => void) => void) {
    proxies.forEach((gate, index) => {
      gate.onRequest = (request, cut) => {
        if (!fits(request)) return
        for (const each of proxies) each.onRequest = () => {}
        act(index, cut)
      }
    })
  }

  function kill(index: number) {
    killed.add(index)
    proxies[index]?.stopListening()
    signal(index, 'SIGKILL')
  }

  /** Tells a node to stop. While it stops, it responds with less and less data. */
  function stop(index: number) {
    killed.add(index)
    signal(index, 'SIGTERM')
  }

  /** The fault that hits the serving node, by iteration. */
  const faults: Record<number, () => void> = {
    150: () => onNextRequest(isWriteRequest, kill),
    300: () => onNextRequest(isWriteRequest, (_, cut) => cut()),
    350: () => onNextRequest(isRead, (_, cut) => cut()),
    400: () => onNextRequest(isRead, stop),
  }

  async function injectFault(number: number) {
    const fault = faults[number]
    if (!fault) return
    // A change that one node has acknowledged may not have reached the others yet.
    const running = cluster.nodes.filter((_, index) => !killed.has(index))
    await expect.poll(async () => new Set(await Promise.all(running.map(definitionsOf))).size).toBe(1)
    fault()
  }

  /** Compares the data of a running node with what rmqctl reported. */
  async function account(description: string, all: IterationResult[]) {
    const running = cluster.nodes.find((_, index) => !killed.has(index)) as Broker
    const {body} = await callApi(running, 'GET', '/definitions')
    const changes = proxies.flatMap(({succeeded}) => succeeded.filter(isWriteRequest))
    // The request of `add_vhost`, in every 20th iteration, has no name in its path, so duplicates show only in its count.
    const isImport = (request: string) => request === 'POST /api/definitions'
    expect(changes.filter(isImport).length).toBeLessThanOrEqual(Math.ceil(iterationCount / 20))
    const wrong = findViolations(
      all,
      changes.filter((request) => !isImport(request)),
      body,
    )
    const counts = Object.entries(wrong).map(([name, {length}]) => `${name} ${length}`)
    const requests = proxies.map((gate) => gate.requests.length)
    console.log(`${description}: ${counts.join(', ')}; ${requests.join(' + ')} requests`)
    expect(wrong).toEqual({lostReads: [], doubled: [], lost: [], failed: []})
    expect(killed.size).toBe(2)
    expect(Math.min(...requests)).toBeGreaterThan(50)
  }

  it('round-robin spreads the calls evenly over the nodes', async () => {
    const cache = mkdtempSync(join(tmpdir(), 'rmqctl-turns-'))
    const args = line(['--endpoint-order', 'round-robin', '-q', 'list_users'])
    try {
      for (let run = 0; run < 9; run++) {
        const outcome = await runRmqctlInNewProcess(cluster.nodes[0], args, {env: {XDG_CACHE_HOME: cache}})
        expect(outcome).toMatchObject({exitCode: 0, stderr: ''})
      }
    } finally {
      rmSync(cache, {recursive: true})
    }
    expect(proxies.map(({requests}) => requests)).toEqual(
      proxies.map(() => Array(3).fill(expect.stringMatching(/^GET /))),
    )
  })

  it('a node that hangs leaves time for the next, and a change that it may have received is not retried', async () => {
    signal(0, 'SIGSTOP')
    try {
      expect(await through(['-t', '15', '-q', 'list_users'])).toMatchObject({exitCode: 0, stderr: ''})
      expect(proxies.map(({requests}) => requests.length)).toEqual([1, 1, 0])
      const {exitCode, stderr} = await through(['-t', '6', '-q', 'set_global_parameter', 'hung', '1'])
      expect({exitCode, stderr: stderr.trimEnd()}).toEqual({
        exitCode: 75,
        stderr: expect.stringMatching(unknownOutcomePattern),
      })
      const sent = proxies.map(({requests}) => requests.filter(isWriteRequest))
      expect(sent).toEqual([['PUT /api/global-parameters/hung'], [], []])
    } finally {
      signal(0, 'SIGCONT')
    }
  })

  it('separate calls lose no read and no change while nodes stop and responses are cut off', async () => {
    const errorOf = ({exitCode, stderr}: CommandOutcome) => (exitCode === 0 ? undefined : stderr.trimEnd())
    const all: IterationResult[] = []
    for (let number = 0; number < iterationCount; number++) {
      await injectFault(number)
      const read = await through(createReadArgs(number))
      const readError = errorOf(read) ?? (read.stdout === '' ? 'It printed nothing.' : undefined)
      const {args, isApplied} = createWrite(number)
      all.push({readError, writeError: errorOf(await through(args)), isApplied})
    }
    await account('command lines', all)
  })

  it('uses a node again after it has restarted', async () => {
    const dead = [...killed]
    await cluster.restart(...dead.map((index) => cluster.nodes[index] as Broker))
    await Promise.all(dead.map((index) => proxies[index]?.open()))
    pids = await Promise.all(cluster.nodes.map(pidOf))
    killed.clear()
    expect(await through(['-q', 'list_users'])).toMatchObject({exitCode: 0, stderr: ''})
    expect(proxies.map(({requests}) => requests.length)).toEqual([1, 0, 0])
  })

  it('one session loses no read and no change while the nodes that serve it stop', async () => {
    const client = HttpClient.connect(createSettings(urls(), {password: 'guest', retries: 2}))
    const errorOf = async (operation: Promise<unknown>) => {
      const error = await operation.then(
        () => undefined,
        (thrown: unknown) => thrown,
      )
      if (error !== undefined && !(error instanceof ToolError)) throw error
      return error?.message
    }
    const all: IterationResult[] = []
    for (let number = 0; number < iterationCount; number++) {
      await injectFault(number)
      const name = `failover ${number}`
      const resource = `session ${number}`
      const isEven = number % 2 === 0
      const readError = await errorOf((isEven ? users : vhosts).list(client, ['name']))
      const change = isEven
        ? users.setTags(client, name, ['session'])
        : client.put(path`/global-parameters/${resource}`, {name: resource, value: 1})
      const error = await errorOf(change)
      all.push({
        readError,
        writeError: error,
        isApplied: isEven ? hasTag(name, 'session') : hasParameter(resource),
      })
    }
    await client.close()
    await account('one session', all)
  })
})
