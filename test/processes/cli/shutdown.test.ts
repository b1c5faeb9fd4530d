import {afterEach, describe, expect, it} from 'vitest'
import {startForwardProxy} from '../../helpers/forward_proxy.ts'
import {runProcess} from '../../helpers/process.ts'
import {Servers} from '../../helpers/servers.ts'
import {writeTemporaryFile} from '../../helpers/stub_broker.ts'

const servers = new Servers()
afterEach(() => servers.close())

/** Stops the one timer that drives all timeouts of undici. A program that waited for them would never end. */
const withoutUndiciTimeouts = `
  const real = setTimeout
  globalThis.setTimeout = (call, ms, ...rest) => real(call, call.name === 'onTick' ? 2 ** 31 - 1 : ms, ...rest)`

/** Runs rmqctl with a timeout of one second. */
function run(args: string[]) {
  const NODE_OPTIONS = `--require ${JSON.stringify(writeTemporaryFile('preload.cjs', withoutUndiciTimeouts))}`
  return runProcess(['list_users', '-t', '1', ...args], {env: {NODE_OPTIONS, RMQCTL_PASSWORD: 's3cret'}})
}

const timedOut = {exitCode: 75, stderr: expect.stringMatching(/timed out\. Timeout value used: 1\n$/)}

describe('the timeout terminates the process at once', () => {
  const silent = () => servers.tcp(() => {})

  it.each<[string, () => Promise<string[]>]>([
    ['the broker', async () => ['--url', `http://127.0.0.1:${await silent()}`]],
    ['a TLS handshake', async () => ['--url', `https://127.0.0.1:${await silent()}`]],
    ['a proxy', async () => ['--url', 'http://mq.example', '--proxy', `http://127.0.0.1:${await silent()}`]],
    [
      'a CONNECT request to a proxy',
      async () => ['--url', 'https://mq.example', '--proxy', `http://127.0.0.1:${await silent()}`],
    ],
    [
      'the handshake of a proxy',
      async () => ['--url', 'https://mq.example', '--proxy', `https://127.0.0.1:${await silent()}`],
    ],
    [
      'a TLS handshake in a tunnel',
      async () => ['--url', 'https://mq.example', '--proxy', await startForwardProxy(servers, await silent())],
    ],
  ])('when it waits for %s', async (_, route) => {
    expect(await run(await route())).toMatchObject(timedOut)
  })
})
