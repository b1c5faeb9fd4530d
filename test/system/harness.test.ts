// @versions 3.10.8

import {createServer} from 'node:net'

import {afterEach, describe, expect, inject, it} from 'vitest'

import {type StartedBroker, startBroker} from '../helpers/broker/index.ts'
import {findFreePorts} from '../helpers/broker/ports.ts'
import {findListeners, findProcesses, isLoopback} from '../helpers/broker/processes.ts'
import {spawnAbandoningProcess, waitForCleanup} from '../helpers/live/cleanup.ts'
import {broker} from '../helpers/live/shared_broker.ts'

const version = inject('version')
const started: StartedBroker[] = []

async function start(options?: Parameters<typeof startBroker>[0]) {
  const broker = await startBroker(options)
  started.push(broker)
  return broker
}

afterEach(() => Promise.all(started.splice(0).map((broker) => broker.stop())))

describe('the shared broker', () => {
  it('responds to the CLI tools of its version', async () => {
    expect(await broker.rabbitmqctl('-q', 'list_vhosts')).toEqual({exitCode: 0, stdout: 'name\n/\n', stderr: ''})
  })

  it('passes stdin and environment to a tool, and its exit code back', async () => {
    expect(await broker.tool('rabbitmqctl', ['-q', 'add_user', 'harness'], {stdin: 's3cret\n'})).toMatchObject({
      exitCode: 0,
    })
    expect(await broker.rabbitmqctl('authenticate_user', 'harness', 's3cret')).toMatchObject({exitCode: 0})
    expect(await broker.rabbitmqctl('-q', 'delete_user', 'harness')).toMatchObject({exitCode: 0})
    const elsewhere = {env: {RABBITMQ_NODENAME: 'nobody@localhost'}}
    expect(await broker.tool('rabbitmq-diagnostics', ['ping'], elsewhere)).toMatchObject({exitCode: 69})
  })
})

describe('startBroker', () => {
  it('starts several brokers at once, on loopback only, and leaves nothing behind', async () => {
    const [one, two] = await Promise.all([start(), start()])
    expect(new Set([one.node, two.node, one.url, two.url, one.amqpUrl, two.amqpUrl]).size).toBe(6)
    const names = await Promise.all([one, two].map(({tool}) => tool('rabbitmqctl', ['eval', 'node().'])))
    expect(names.map(({stdout}) => stdout)).toEqual([`'${one.node}'\n`, `'${two.node}'\n`])

    for (const {directory, amqpPort, managementPort} of [one, two]) {
      const listeners = findListeners(findProcesses(directory))
      expect(listeners.filter((listener) => !isLoopback(listener))).toEqual([])
      expect(listeners.map(({port}) => port)).toEqual(expect.arrayContaining([amqpPort, managementPort]))
    }
    await one.stop()
    await waitForCleanup(one.directory)
    expect(await two.tool('rabbitmq-diagnostics', ['-q', 'ping'])).toMatchObject({exitCode: 0})
    await two.stop()
    await waitForCleanup(two.directory)
  })

  it('chooses other ports if some are in use, and detects when the node exits', async () => {
    const ports = await findFreePorts(1)
    const taken = ports[0]?.amqp
    const competingServer = createServer().listen(taken, '127.0.0.1')
    const offers = [ports]
    const broker = await start({pickPorts: async () => offers.shift() ?? findFreePorts(1)})
    expect(broker.amqpPort).not.toBe(taken)
    competingServer.close()
    await broker.rabbitmqctl('stop')
    expect(await broker.exited).toMatch('exit code 0')
    await broker.stop()
    await waitForCleanup(broker.directory)
  })

  it('shows the end of the log of a node that does not start', async () => {
    await expect(start({config: ['no_such_setting = 1']})).rejects.toThrow(
      /did not start.*unknown variable: no_such_setting/s,
    )
  })
})

describe.concurrent('a broker stops with the run that started it', () => {
  it.each(['return', 'throw'] as const)('when the run ends with a %s', async (how) => {
    const {exited, directory} = await spawnAbandoningProcess(how, version)
    expect((await exited)[0]).toBe(how === 'return' ? 0 : 1)
    await waitForCleanup(directory)
  })

  it.each([
    ['SIGINT', 1],
    ['SIGKILL', 2],
  ] as const)('when the run gets %s, with nodes: %i', async (signal, size) => {
    const {run, exited, directory} = await spawnAbandoningProcess('wait', version, size)
    expect(findProcesses(directory).length).toBeGreaterThan(1 + size)
    run.kill(signal)
    expect((await exited)[1]).toBe(signal)
    await waitForCleanup(directory)
  })
})
