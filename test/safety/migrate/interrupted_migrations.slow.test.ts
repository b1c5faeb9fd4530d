// @versions 4.2.5

import {describe, expect, it} from 'vitest'

import {callApi} from '../../helpers/broker/api.ts'
import type {Broker, Cluster} from '../../helpers/broker/index.ts'
import {FaultProxy} from '../../helpers/live/fault_proxy.ts'
import {makeLeaderless} from '../../helpers/live/leaderless_queue.ts'
import {blue, clusters, green, runMigrate, useClusters} from '../../helpers/live/migration_clusters.ts'
import {findPid} from '../../helpers/live/nodes.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {RandomKiller} from '../../helpers/live/random_kills.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, evalErlang, spawnRmqctl} from '../../helpers/live/tools.ts'

useClusters()

const login = ({url, username, password}: Broker) => url.replace('//', `//${username}:${password}@`)

/** Queries a classic queue itself for its count, which includes unacknowledged messages. */
async function countOn(broker: Broker, vhost: string, name: string): Promise<number | undefined> {
  const path = `/queues/${vhost}?disable_stats=true&enable_queue_totals=true`
  const queues: {name: string; messages?: number}[] = await sendRequest(broker, 'GET', path)
  return queues.find((queue) => queue.name === name)?.messages
}

/** RabbitMQ may start no replica of a quorum queue, or no election, if the connection closes during its declaration. */
async function deleteHalfDeclaredQueues(vhost: string): Promise<void> {
  const path = '/queues?disable_stats=true&enable_queue_totals=true'
  const queues: {vhost: string; name: string; online?: string[]}[] = await sendRequest(green, 'GET', path)
  for (const {name} of queues.filter((queue) => queue.vhost === vhost && queue.online)) {
    const [replica] = await sendRequest(green, 'GET', `/queues/quorum/${vhost}/${name}/status`)
    if (!replica.Term) await sendRequest(green, 'DELETE', `/queues/${vhost}/${name}`)
  }
}

describe('migrate', {timeout: 600_000}, () => {
  it.each([
    [
      'has no running replica',
      'half',
      () => evalErlang(green, 'ra:force_delete_server(quorum_queues, {half_jobs, node()})'),
    ],
    ['has never elected a leader', 'idle', () => makeLeaderless(green, 'idle', 'jobs')],
  ])('names a quorum queue that %s, and continues once it is deleted', async (problem, vhost, breakQueue) => {
    for (const broker of [blue, green]) {
      await createVhost(broker, vhost)
      await sendRequest(broker, 'PUT', `/queues/${vhost}/jobs`, {durable: true, arguments: {'x-queue-type': 'quorum'}})
    }
    await sendRequest(blue, 'PUT', `/queues/${vhost}/other`, {durable: true})
    await breakQueue()
    expect(await runMigrate('start', '-p', vhost)).toMatchObject({
      exitCode: 69,
      text: expect.stringMatching(`Error: .*'jobs' .* ${problem}`),
    })
    await deleteHalfDeclaredQueues(vhost)
    for (const step of [['start'], ['switch', '--all'], ['finish']])
      expect(await runMigrate(...step, '-p', vhost)).toMatchObject({exitCode: 0})
  })

  it('loses nothing and leaves nothing behind, at whichever request it is killed', async () => {
    const wire = new FaultProxy()
    const [from, to] = [await wire.proxy(blue), await wire.proxy(green)]
    const numbers = Array.from({length: 20}, (_, at) => `${at}`)
    const requests: string[] = []
    for (let number = 1, known = -1; known < requests.length; number++) {
      known = requests.length
      const runKilled = async (...argv: string[]) => {
        const args = ['migrate', ...argv, '-p', 'steps', '--from', login(from), '--to', login(to)]
        const request = await wire.killAt(number, spawnRmqctl(green, args, asRmqctl))
        if (request === undefined) return
        requests.push(request)
        const {exitCode, text} = await runMigrate(...argv, '-p', 'steps')
        expect(exitCode, `${request}: ${text}`).toBe(0)
      }
      await callApi(green, 'DELETE', '/vhosts/steps')
      await createVhost(blue, 'steps')
      await sendRequest(blue, 'PUT', '/queues/steps/jobs', {durable: true})
      await runKilled('start', '--create-user')
      expect(JSON.stringify(await sendRequest(green, 'GET', '/parameters/shovel/steps'))).not.toContain(blue.username)
      await fillQueue(green, 'steps', 'jobs', numbers.length, {userId: green.username})
      await expect.poll(() => countOn(green, 'steps', 'jobs')).toBe(0)
      await runKilled('switch', 'jobs')
      await expect.poll(() => countOn(blue, 'steps', 'jobs')).toBe(0)
      await runKilled('finish')
      expect(await drainQueue(green, 'steps', 'jobs')).toEqual(numbers)
      for (const broker of [blue, green])
        expect(JSON.stringify(await sendRequest(broker, 'GET', '/definitions'))).not.toContain('rmqctl-migrate')
    }
    expect(requests.length).toBeGreaterThan(15)
  })

  it('loses nothing if rmqctl or a broker is killed', async ({annotate}) => {
    const count = 7000
    // Each queue has messages in transit when its namesake is killed.
    const names = ['rmqctl', 'blue', 'green']
    await createVhost(blue, 'crash')
    for (const name of names) await sendRequest(blue, 'PUT', `/queues/crash/${name}`, {durable: true})
    await fillQueue(blue, 'crash', 'rmqctl', count)
    const killer = new RandomKiller()
    const ends = ['--from', login(await killer.proxy(blue)), '--to', login(await killer.proxy(green))]
    /** Kills a command three times, and then lets it finish. Only the first run is sure to have work to do. */
    const runKilled = async (...argv: string[]) => {
      for (const changes of [1, 5, 5]) {
        const child = spawnRmqctl(green, ['migrate', ...argv, '-p', 'crash', ...ends], asRmqctl)
        const {moment, stderr} = await killer.kill(child, changes)
        if (changes === 1) expect(moment, stderr).toBeDefined()
        if (moment) await annotate(`killed ${argv[0]} ${moment}`)
      }
      if (argv[0] === 'start') await deleteHalfDeclaredQueues('crash')
      const {exitCode, text} = await runMigrate(...argv, '-p', 'crash')
      expect(exitCode, text).toBe(0)
    }
    await runKilled('start', '--queue-type', 'quorum')
    await runKilled('switch', '--all')
    for (const [name, broker, cluster] of [
      ['blue', blue, clusters[0]],
      ['green', green, clusters[1]],
    ] as [string, Broker, Cluster][]) {
      const pid = await findPid(broker)
      // The shovel runs on green, and could otherwise keep pace with the publisher.
      const greenPid = await findPid(green)
      process.kill(greenPid, 'SIGSTOP')
      await fillQueue(blue, 'crash', name, count).finally(() => process.kill(greenPid, 'SIGCONT'))
      await expect.poll(() => countOn(blue, 'crash', name), {interval: 20}).toBeLessThan(count)
      expect(await countOn(blue, 'crash', name)).toBeGreaterThan(0)
      process.kill(pid, 'SIGKILL')
      await cluster.restart(broker)
    }
    for (const name of names)
      await expect.poll(() => countOn(blue, 'crash', name), {timeout: 120_000, interval: 500}).toBe(0)
    await runKilled('finish')
    const ids = Array.from({length: count}, (_, id) => `${id}`)
    for (const name of names) {
      const arrived = new Set(await drainQueue(green, 'crash', name))
      expect(
        ids.filter((id) => !arrived.has(id)),
        name,
      ).toEqual([])
    }
    for (const broker of [blue, green])
      expect(JSON.stringify(await sendRequest(broker, 'GET', '/exchanges'))).not.toContain('rmqctl-')
  })
})
