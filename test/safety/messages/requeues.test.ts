// @versions 3.10.8 3.13.7 4.2.5 4.3

import {EventEmitter, once} from 'node:events'
import {describe, expect} from 'vitest'

import {callApi} from '../../helpers/broker/api.ts'
import {delayResponse, InterceptingProxy, passThrough} from '../../helpers/intercepting_proxy.ts'
import {runSuggestion} from '../../helpers/live/doctor.ts'
import {it} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue, fillQueue, rejectAll, whileUnacknowledged} from '../../helpers/live/queue_messages.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {waitForMessages} from '../../helpers/live/statistics.ts'
import {asRmqctl, runRmqctl, spawnRmqctl} from '../../helpers/live/tools.ts'

const numbers = (count: number) => Array.from({length: count}, (_, at) => `${at}`)

/** Declares `jobs`, and its dead-letter queue `dead` with `count` dead letters. */
async function prepareDeadLetters(
  {vhost, declare}: {vhost: string; declare: (name: string, ...args: string[]) => Promise<unknown>},
  type: string,
  count: number,
) {
  await declare('dead', '--type', type)
  await declare('jobs', '--argument', 'x-dead-letter-exchange=', '--argument', 'x-dead-letter-routing-key=dead')
  await fillQueue(broker, vhost, 'jobs', count)
  await rejectAll(broker, vhost, 'jobs', count)
  await waitForMessages(broker, vhost, 'dead', count)
}

describe.concurrent('requeue_messages', () => {
  it('works after its advice on max-queues, which keeps the other limits', async ({isolatedVhost}) => {
    const {vhost, segment, rmqctl, declare} = isolatedVhost
    await declare('dead', '--type', 'quorum')
    await rmqctl('declare_binding', 'amq.fanout', 'dead')
    for (const name of ['jobs', 'mails']) {
      await declare(name, '--argument', 'x-dead-letter-exchange=amq.fanout')
      await fillQueue(broker, vhost, name, 1)
      await rejectAll(broker, vhost, name, 1)
    }
    await rmqctl('set_vhost_limits', '{"max-connections":50,"max-queues":6}')
    const {exitCode, stderr} = await rmqctl('requeue_messages', 'dead')
    expect(exitCode).toBe(69)
    await runSuggestion(broker, {command: stderr.replace(/.*, run: /s, '').trim()})
    const limits = await sendRequest(broker, 'GET', `/vhost-limits/${segment}`)
    expect(limits).toEqual([{vhost, value: {'max-connections': 50, 'max-queues': 8}}])
    expect(await rmqctl('requeue_messages', 'dead')).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('counts the messages of several shovels', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await declare('dead')
    await declare('many', '--argument', 'x-dead-letter-exchange=', '--argument', 'x-dead-letter-routing-key=dead')
    await fillQueue(broker, vhost, 'many', 1010)
    await rejectAll(broker, vhost, 'many', 1010)
    await waitForMessages(broker, vhost, 'dead', 1010)
    expect(await rmqctl('requeue_messages', 'dead')).toMatchObject({
      exitCode: 0,
      stdout: "1010 messages requeued to 'many'\n0 messages remained in 'dead'\n",
    })
    expect(await drainQueue(broker, vhost, 'many')).toHaveLength(1010)
  })

  for (const type of ['classic', 'quorum'])
    it(`takes turns with others that start at the same time on a ${type} queue`, async ({isolatedVhost}) => {
      const {vhost, rmqctl, declare} = isolatedVhost
      await declare('dead', '--type', type)
      await declare('jobs', '--argument', 'x-dead-letter-exchange=', '--argument', 'x-dead-letter-routing-key=dead')
      await fillQueue(broker, vhost, 'dead', 10)
      await fillQueue(broker, vhost, 'jobs', 200)
      await rejectAll(broker, vhost, 'jobs', 200)
      await waitForMessages(broker, vhost, 'dead', 210)
      const outcomes = await Promise.all([1, 2, 3].map(() => rmqctl('requeue_messages', 'dead')))
      expect(outcomes.filter(({exitCode}) => exitCode !== 3)).toEqual([])
      const rest = "10 messages remained in 'dead'\n"
      // The last tick of a quorum queue may have caught the shovel of another requeue, which looks like a client.
      const outputs = outcomes.map(({stdout}) => stdout.replace(/of the \d+ messages processed/, 'messages'))
      expect(outputs.sort()).toEqual([rest, rest, `200 messages requeued to 'jobs'\n${rest}`])
      expect(await drainQueue(broker, vhost, 'jobs')).toEqual(numbers(200))
    })

  for (const type of ['classic', 'quorum'])
    it(`keeps the order if another requeue wants to peek at the same time at a ${type} queue`, async ({
      isolatedVhost,
      onTestFinished,
    }) => {
      const {vhost} = isolatedVhost
      await prepareDeadLetters(isolatedVhost, type, 200)
      const proxy = new InterceptingProxy(broker.url)
      onTestFinished(proxy.close)
      const peeks = new EventEmitter()
      let overlaps = 0
      const url = await proxy.http(async (request, response) => {
        // A peek waits for another one, so that both reach the broker together.
        if (request.url?.endsWith('/dead/get')) {
          if (peeks.emit('peek')) overlaps++
          else await once(peeks, 'peek', {signal: AbortSignal.timeout(2000)}).catch(() => {})
        }
        await passThrough(request, response, proxy)
      })
      const requeue = () => runRmqctl({...broker, url}, ['-q', '-p', vhost, 'requeue_messages', 'dead'], asRmqctl)
      const outcomes = await Promise.all([requeue(), requeue()])
      expect(outcomes.filter(({exitCode}) => exitCode !== 0).map(({stderr}) => stderr)).toEqual([])
      expect(await drainQueue(broker, vhost, 'jobs')).toEqual(numbers(200))
      expect(overlaps).toBe(0)
    })

  it('lets two requeues take turns on a slow broker, where each would peek before the other moves', async ({
    isolatedVhost,
    onTestFinished,
  }) => {
    const {vhost} = isolatedVhost
    await prepareDeadLetters(isolatedVhost, 'classic', 200)
    const proxy = new InterceptingProxy(broker.url)
    onTestFinished(proxy.close)
    const url = await proxy.http((...args) => delayResponse(args[0].url?.endsWith('/dead/get') ? 2000 : 300)(...args))
    const requeue = () => runRmqctl({...broker, url}, ['-q', '-p', vhost, 'requeue_messages', 'dead'], asRmqctl)
    const outcomes = await Promise.all([requeue(), requeue()])
    expect(outcomes.filter(({exitCode}) => exitCode !== 0).map(({stderr}) => stderr)).toEqual([])
    expect(await drainQueue(broker, vhost, 'jobs')).toEqual(numbers(200))
  })

  for (const type of ['classic', 'quorum'])
    it(`leaves nothing behind after Ctrl-C during its peek at a ${type} queue`, async ({
      isolatedVhost,
      onTestFinished,
    }) => {
      const {vhost, namesOf} = isolatedVhost
      await prepareDeadLetters(isolatedVhost, type, 50)
      const proxy = new InterceptingProxy(broker.url)
      onTestFinished(proxy.close)
      const url = await proxy.http((...args) => {
        if (!args[0].url?.endsWith('/dead/get')) return passThrough(...args)
        child.kill('SIGINT')
        return delayResponse(500)(...args)
      })
      const child = spawnRmqctl({...broker, url}, ['-p', vhost, 'requeue_messages', 'dead'], asRmqctl)
      expect(await once(child, 'close')).toEqual([null, 'SIGINT'])
      expect([await namesOf('exchanges'), await namesOf('policies')].flat().join()).not.toContain('rmqctl-')
      expect(await drainQueue(broker, vhost, 'dead')).toEqual(numbers(50))
    })

  for (const looked of [0, 9])
    it(`keeps the order of a quorum queue if --count takes a few, after a look at ${looked}`, async ({
      isolatedVhost,
    }) => {
      const {vhost, rmqctl} = isolatedVhost
      await prepareDeadLetters(isolatedVhost, 'quorum', 50)
      if (looked > 0) expect(await rmqctl('get_messages', '--count', `${looked}`, 'dead')).toMatchObject({exitCode: 0})
      for (const count of ['1', '8', '2'])
        expect(await rmqctl('requeue_messages', '--count', count, 'dead')).toMatchObject({exitCode: 0})
      const [jobs, dead] = [await drainQueue(broker, vhost, 'jobs'), await drainQueue(broker, vhost, 'dead')]
      expect([jobs, dead]).toEqual([numbers(11), numbers(50).slice(11)])
    })

  it('uses up no attempts of the messages far behind its --count', async ({isolatedVhost}) => {
    const {segment, rmqctl} = isolatedVhost
    await prepareDeadLetters(isolatedVhost, 'quorum', 9)
    expect(await rmqctl('requeue_messages', '--count', '1', 'dead')).toMatchObject({exitCode: 0})
    const get = {count: 9, ackmode: 'ack_requeue_false', encoding: 'auto'}
    const rest: {redelivered: boolean}[] = await sendRequest(broker, 'POST', `/queues/${segment}/dead/get`, get)
    expect(rest.slice(1).map(({redelivered}) => redelivered)).toEqual(Array(7).fill(false))
  })

  for (const type of ['classic', 'quorum'])
    it(`finds the origins of the messages in a ${type} queue among many that dead-letter to it`, async ({
      isolatedVhost,
    }) => {
      const {vhost, segment, rmqctl, declare} = isolatedVhost
      const definition = {'dead-letter-exchange': '', 'dead-letter-routing-key': 'dead'}
      await callApi(broker, 'PUT', `/policies/${segment}/failures`, {pattern: '^work', definition})
      await declare('dead', '--type', type)
      for (const number of numbers(25))
        await callApi(broker, 'PUT', `/queues/${segment}/work${number}`, {durable: true})
      for (const name of ['work3', 'work17']) {
        await fillQueue(broker, vhost, name, 40)
        await rejectAll(broker, vhost, name, 40)
      }
      await waitForMessages(broker, vhost, 'dead', 80)
      const {stdout, stderr} = await rmqctl('requeue_messages', '--formatter', 'json', '--trace-http', 'dead')
      expect(JSON.parse(stdout)).toEqual({queues: {work3: 40, work17: 40}, remaining: 0})
      // Each peek counts toward the delivery limit of a quorum queue, which takes one for the count and one for the sample.
      expect(stderr.match(/^POST \S+\/dead\/get /gm)).toHaveLength(type === 'quorum' ? 2 : 1)
      expect(stderr.match(/^PUT \S+\/api\/queues\//gm)).toHaveLength(5)
      for (const name of ['work3', 'work17']) expect(await drainQueue(broker, vhost, name)).toEqual(numbers(40))
    })

  for (const type of ['classic', 'quorum'])
    it(`sends dead letters of ${type} queues back to their queues of origin, and keeps the others`, async ({
      isolatedVhost,
    }) => {
      const {vhost, rmqctl, declare, namesOf} = isolatedVhost
      const dead = `${type} dead`
      const origins = [`${type} orders`, `${type} "ä/1"`] as const
      await declare(dead, '--type', type)
      const deadLetterArgs = ['x-dead-letter-exchange=', `x-dead-letter-routing-key=${dead}`]
      for (const [at, name] of origins.entries()) {
        await declare(name, '--type', type, ...deadLetterArgs.flatMap((arg) => ['--argument', arg]))
        await fillQueue(broker, vhost, name, 20 + at)
        await rejectAll(broker, vhost, name, 20 + at)
      }
      await waitForMessages(broker, vhost, dead, 41)
      await fillQueue(broker, vhost, dead, 3)
      const lasting = [dead, ...origins].map((name) => `${name}.rmqctl`)
      const expected = [await namesOf('queues'), new Set([...(await namesOf('exchanges')), ...lasting])]
      const {stdout, exitCode} = await rmqctl('requeue_messages', '--formatter', 'json', dead)
      expect({exitCode, ...JSON.parse(stdout)}).toEqual({
        exitCode: 3,
        queues: {[origins[0]]: 20, [origins[1]]: 21},
        remaining: 3,
      })
      expect([await namesOf('queues'), new Set(await namesOf('exchanges'))]).toEqual(expected)
      expect(await drainQueue(broker, vhost, origins[0])).toHaveLength(20)
      expect(await drainQueue(broker, vhost, origins[1])).toHaveLength(21)
      expect(await drainQueue(broker, vhost, dead)).toEqual(numbers(3))
    })

  for (const type of ['classic', 'quorum'])
    it(`sends a ${type} message back to the queue that rejected it, not to the delay queue before it`, async ({
      isolatedVhost,
    }) => {
      const {vhost, rmqctl, declare} = isolatedVhost
      const [delay, work, dead] = ['delay', 'work', 'work.dlq'].map((name) => `${type} ${name}`) as [
        string,
        string,
        string,
      ]
      const to = (name: string) => ['x-dead-letter-exchange=', `x-dead-letter-routing-key=${name}`]
      const options = (...all: string[]) => ['--type', type, ...all.flatMap((arg) => ['--argument', arg])]
      await declare(dead)
      await declare(work, ...options(...to(dead)))
      await declare(delay, ...options(...to(work), 'x-message-ttl=50'))
      await fillQueue(broker, vhost, delay, 3)
      await rejectAll(broker, vhost, work, 3)
      await waitForMessages(broker, vhost, dead, 3)
      expect((await rmqctl('requeue_messages', dead)).stdout).toBe(
        `3 messages requeued to '${work}'\n0 messages remained in '${dead}'\n`,
      )
      expect((await drainQueue(broker, vhost, work)).sort()).toEqual(numbers(3))
    })

  it('keeps the dead letters of a queue that is deleted just before the shovel starts', async ({
    isolatedVhost,
    onTestFinished,
  }) => {
    const {vhost, segment, declare, namesOf} = isolatedVhost
    await declare('dead')
    for (const name of ['gone', 'kept']) {
      await declare(name, '--argument', 'x-dead-letter-exchange=', '--argument', 'x-dead-letter-routing-key=dead')
      await fillQueue(broker, vhost, name, 20)
      await rejectAll(broker, vhost, name, 20)
    }
    await waitForMessages(broker, vhost, 'dead', 40)
    const proxy = new InterceptingProxy(broker.url)
    onTestFinished(proxy.close)
    const url = await proxy.http(async (request, response) => {
      if (request.method === 'PUT' && request.url?.startsWith('/api/parameters/shovel'))
        await callApi(broker, 'DELETE', `/queues/${segment}/gone`)
      await passThrough(request, response, proxy)
    })
    expect(await runRmqctl({...broker, url}, ['-p', vhost, 'requeue_messages', 'dead'], asRmqctl)).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining("queue 'gone' was deleted during the move"),
    })
    for (const name of ['dead', 'kept']) expect(await drainQueue(broker, vhost, name)).toEqual(numbers(20))
    expect([await namesOf('queues'), await namesOf('exchanges')].flat().join()).not.toContain('rmqctl-')
  })

  it('duplicates nothing if a policy gives every queue a dead-letter exchange', async ({isolatedVhost}) => {
    const {vhost, segment, rmqctl, declare} = isolatedVhost
    const policy = `/policies/${segment}/all`
    await Promise.all([
      declare('usual'),
      declare('usual failed'),
      rmqctl('declare_exchange', 'dlx', '--type', 'fanout'),
    ])
    await rmqctl('declare_binding', 'dlx', 'usual failed')
    const definition = {'dead-letter-exchange': 'dlx', 'max-length': 100_000}
    await callApi(broker, 'PUT', policy, {pattern: '.*', 'apply-to': 'queues', definition})
    await fillQueue(broker, vhost, 'usual', 10)
    await rejectAll(broker, vhost, 'usual', 10)
    await waitForMessages(broker, vhost, 'usual failed', 10)
    await rmqctl('requeue_messages', 'usual failed')
    expect((await drainQueue(broker, vhost, 'usual')).sort()).toEqual(numbers(10))
    expect(await drainQueue(broker, vhost, 'usual failed')).toEqual([])
  })

  it('removes the temporary objects of a killed run', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare, namesOf} = isolatedVhost
    const left = `rmqctl-move-${(Date.now() - 2 * 86_400_000).toString(36)}-00000000`
    await Promise.all([declare('again dead'), declare('again', '--argument', 'x-dead-letter-exchange=amq.fanout')])
    await rmqctl('declare_binding', 'amq.fanout', 'again dead')
    await fillQueue(broker, vhost, 'again dead', 1)
    for (const name of [left, `${left}-rest`]) await rmqctl('declare_exchange', name)
    const {stdout, stderr} = await rmqctl('requeue_messages', 'again dead')
    expect(stdout).toBe("1 message remained in 'again dead'\n")
    expect(stderr).toContain('1 message has no header that names a usable queue of origin')
    expect((await namesOf('exchanges')).filter((name: string) => name.startsWith('rmqctl-'))).toEqual([])
  })

  it('prints the number of requeued messages for each queue', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await declare('lone', '--argument', 'x-dead-letter-exchange=', '--argument', 'x-dead-letter-routing-key=lone dead')
    await declare('lone dead')
    await fillQueue(broker, vhost, 'lone', 1)
    await rejectAll(broker, vhost, 'lone', 1)
    await waitForMessages(broker, vhost, 'lone dead', 1)
    expect((await rmqctl('requeue_messages', 'lone dead')).stdout).toBe(
      "1 message requeued to 'lone'\n0 messages remained in 'lone dead'\n",
    )
    expect((await rmqctl('requeue_messages', 'nowhere')).exitCode).toBe(65)
  })

  it('reports how many of the processed messages stayed in a partial run', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await declare('part dead')
    const deadLetterArgs = [
      '--argument',
      'x-dead-letter-exchange=',
      '--argument',
      'x-dead-letter-routing-key=part dead',
    ]
    await declare('part', ...deadLetterArgs)
    await fillQueue(broker, vhost, 'part', 20)
    await rejectAll(broker, vhost, 'part', 20)
    await waitForMessages(broker, vhost, 'part dead', 20)
    expect((await rmqctl('requeue_messages', '--count', '5', 'part dead')).stdout).toBe(
      "5 messages requeued to 'part'\n0 of the 5 messages processed remained in 'part dead'\n",
    )
    expect(await drainQueue(broker, vhost, 'part dead')).toHaveLength(15)
  })

  it('does not report an empty queue while a client holds one of its messages', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await declare('dead')
    await declare('jobs', '--argument', 'x-dead-letter-exchange=', '--argument', 'x-dead-letter-routing-key=dead')
    await fillQueue(broker, vhost, 'jobs', 3)
    await rejectAll(broker, vhost, 'jobs', 3)
    await waitForMessages(broker, vhost, 'dead', 3)
    expect(await whileUnacknowledged(broker, vhost, 'dead', () => rmqctl('requeue_messages', 'dead'))).toMatchObject({
      exitCode: 0,
      stdout: "2 messages requeued to 'jobs'\n0 of the 2 messages processed remained in 'dead'\n",
    })
    await waitForMessages(broker, vhost, 'dead', 1)
  })
})
