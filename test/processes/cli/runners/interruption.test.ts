import {spawn} from 'node:child_process'
import {once} from 'node:events'
import type {ServerResponse} from 'node:http'

import {afterEach, describe, expect, it, onTestFinished} from 'vitest'

import {program} from '../../../helpers/paths.ts'
import {Servers} from '../../../helpers/servers.ts'
import {startStubBroker, writeTemporaryFile} from '../../../helpers/stub_broker.ts'

const servers = new Servers()
afterEach(() => servers.close())

const headers = {vary: 'origin', 'content-type': 'application/json'}
const grant = (user: string) => `set_permissions ${user} '' '' ''`
const waiting = 'Waiting for the running commands. Interrupt again to exit immediately.\n'

const writeDefinitions = () =>
  writeTemporaryFile('region.json', '{"global_parameters": [{"name": "region", "value": "eu"}]}')

/** Starts rmqctl with the profiles `default`, `eu` and `us`. Their broker leaves the responses to writes in `held`. */
async function start(...args: string[]) {
  const broker = await startStubBroker({
    'GET /users': [{name: 'old', tags: []}],
    'GET /users/old': {name: 'old', tags: []},
    'GET /vhosts/%2F': {name: '/', tracing: false, metadata: {}},
    'GET /queues/%2F': {items: [], page_count: 1},
    'GET /policies/%2F': [],
    'GET /operator-policies/%2F': [],
  })
  const held: ServerResponse[] = []
  const port = await servers.http(async (request, response) => {
    if (request.method !== 'GET') return void held.push(response)
    const answer = await fetch(broker.url + request.url)
    response.writeHead(answer.status, headers).end(await answer.text())
  })
  const profiles = ['default', 'eu', 'us'].map((name) => `[${name}]\nurl = "http://127.0.0.1:${port}"\n`)
  const env = {PATH: process.env.PATH, RMQCTL_CONFIG: writeTemporaryFile('config.toml', profiles.join(''))}
  const child = spawn(process.execPath, [program, ...args], {env, stdio: 'pipe'})
  onTestFinished(() => void child.kill('SIGKILL'))
  const output = {stdout: '', stderr: ''}
  for (const name of ['stdout', 'stderr'] as const) child[name].on('data', (chunk) => (output[name] += chunk))
  return {child, closed: once(child, 'close'), output, held}
}

/** Runs `line` as the second of three lines, and sends `signal` while the broker holds the response to its write. */
async function interruptLine(line: string, signal: NodeJS.Signals, ...flags: string[]) {
  const {child, closed, output, held} = await start('batch', '-', '-q', '--parallel', '1', ...flags)
  child.stdin.end([grant('a'), line, grant('c')].join('\n'))
  await expect.poll(() => held).toHaveLength(1)
  held[0]?.writeHead(204, headers).end()
  await expect.poll(() => held).toHaveLength(2)
  child.kill(signal)
  return {child, closed, output, response: held[1] as ServerResponse}
}

describe.skipIf(process.platform === 'win32')('a batch that is interrupted', {timeout: 60_000}, () => {
  const summary = 'Error: stopped by SIGINT; done: line 1; interrupted: line 2; not run: line 3.\n'

  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    it(`by ${signal} waits for the running commands, and reports what was done`, async () => {
      const {closed, output, response} = await interruptLine(grant('b'), signal)
      await expect.poll(() => output.stderr).toContain('Interrupt again')
      response.writeHead(204).end()
      expect(await closed).toEqual([null, signal])
      expect(output.stderr).toBe(`${waiting}Error: stopped by ${signal}; done: lines 1 to 2; not run: line 3.\n`)
    })
  }

  it('twice prints its results without waiting', async () => {
    const {child, closed, output} = await interruptLine(grant('b'), 'SIGINT', '--formatter', 'json')
    await expect.poll(() => output.stderr).toContain('Interrupt again')
    child.kill('SIGINT')
    expect(await closed).toEqual([null, 'SIGINT'])
    expect(output.stderr).toBe(waiting + summary)
    expect(JSON.parse(output.stdout)).toMatchObject([{exit_code: 0}, {exit_code: 130}, {exit_code: null}])
  })

  it('during publish_message reports both the lines and the messages', async () => {
    const {closed, output} = await interruptLine('publish_message --routing-key orders hello', 'SIGINT')
    expect(await closed).toEqual([null, 'SIGINT'])
    expect(output.stderr).toBe(
      `Interrupted: 0 messages were published. The next one may have been published too.\n${summary}`,
    )
  })

  it('during a bulk deletion does not wait for it', async () => {
    const {closed, output} = await interruptLine('delete_user --match ^old --yes', 'SIGINT')
    expect(await closed).toEqual([null, 'SIGINT'])
    expect(output.stderr).toContain(summary)
  })

  it('during apply reports both the lines and the changes', async () => {
    const {closed, output, response} = await interruptLine(`apply ${writeDefinitions()}`, 'SIGINT')
    await expect.poll(() => output.stderr).toContain('Interrupt again')
    response.writeHead(204, headers).end()
    expect(await closed).toEqual([null, 'SIGINT'])
    expect(output).toEqual({stdout: expect.stringContaining('region'), stderr: expect.stringContaining(summary)})
  })
})

describe.skipIf(process.platform === 'win32')(
  'a command on several clusters that is interrupted',
  {timeout: 60_000},
  () => {
    async function interrupt(...args: string[]) {
      const running = await start(...args, '--profile', 'eu', '--profile', 'us', '--yes')
      await expect.poll(() => running.held).toHaveLength(2)
      running.child.kill('SIGINT')
      return running
    }

    it('ends at once, and names the changes whose outcome is unknown', async () => {
      const {closed, output} = await interrupt('set_permissions', 'a', '', '', '')
      expect(await closed).toEqual([null, 'SIGINT'])
      expect(output.stderr).toMatch(/^eu: .*may have taken effect.*\nus: .*\nInterrupted\. Done: none\.\n$/)
    })

    it('lets apply finish its changes in flight, and prints its reports', async () => {
      const {closed, output, held} = await interrupt('apply', writeDefinitions())
      await expect.poll(() => output.stderr).toContain('Interrupt again')
      for (const response of held) response.writeHead(204, headers).end()
      expect(await closed).toEqual([null, 'SIGINT'])
      expect(output.stdout).toMatch(/^eu:.*region.*\nus:.*region/s)
      expect(output.stderr).toContain('Interrupted. Done: none.')
    })
  },
)

describe.skipIf(process.platform === 'win32')('trace_tail', {timeout: 60_000}, () => {
  it('turns tracing off again if it is interrupted while turning it on', async () => {
    const {child, closed, output, held} = await start('trace_tail', '--enable')
    await expect.poll(() => held).toHaveLength(1)
    child.kill('SIGINT')
    await expect.poll(() => output.stderr).toContain('Interrupt again')
    for (const [index, method] of ['PUT', 'DELETE', 'PUT'].entries()) {
      await expect.poll(() => held[index]?.req.method).toBe(method)
      held[index]?.writeHead(204, headers).end()
    }
    expect(await closed).toEqual([null, 'SIGINT'])
  })
})
