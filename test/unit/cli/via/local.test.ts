import {existsSync, mkdtempSync, readFileSync, writeFileSync} from 'node:fs'
import {hostname} from 'node:os'
import {join} from 'node:path'
import nock from 'nock'
import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'
import {clock} from '../../../../src/lib/clock.ts'
import {useConfigFile} from '../../../helpers/config_file.ts'
import {brokerHeaders} from '../../../helpers/connections.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {runAs} from '../../../helpers/run.ts'
import {Servers} from '../../../helpers/servers.ts'
import {createHiddenTool, runViaShared} from '../../../helpers/via.ts'

mockNetwork()
const config = useConfigFile()

let host: ReturnType<typeof createHiddenTool>
let PATH: string
beforeEach(() => {
  host = createHiddenTool(config.directory)
  PATH = `${host.links}:${host.tools}`
})

const runOnHost = (line: string, env = {}) => runAs('rmqctl', {PATH, RMQCTL_URL: undefined, ...env}, ...line.split(' '))
const runLink = (...argv: string[]) =>
  runViaShared(['--script-name', 'rabbitmqctl', ...argv], {PATH, RMQCTL_VIA: 'local', RMQCTL_URL: 'http://127.0.0.1:9'})

const localTargets = [
  '-q',
  '--url http://127.0.0.1:8080',
  '--url http://[::1]:15672',
  '--url http://localhost:15672 --node rabbit@mq2',
  '--node hare',
  `--node rabbit@${hostname()}`,
]
const remoteTargets = [
  '--url http://mq.example:15672',
  '--url http://localhost:15672 --url http://mq.example:15672',
  '--ssh bastion',
  '--proxy socks5://localhost:1080',
  '--node rabbit@mq2',
]

describe('--via local', () => {
  it('runs the tool that the link hides, and returns its exit code', async () => {
    expect(await runLink('stop_app')).toEqual({exitCode: 7, stdout: 'real stop_app\n', stderr: ''})
  })

  it('omits the prompt for a password that was an argument, and only for that', async () => {
    const script = String.raw`printf 'Adding\nPass'; printf 'word: \n'; read password; printf "Done$password"`
    writeFileSync(join(host.tools, 'rabbitmqctl'), `#!/bin/sh\n${script}\n`)
    expect((await runLink('--via-always', 'add_user', 'web', 'bunny')).stdout).toBe('Adding\nDonebunny')
    expect((await runLink('--via-always', 'add_user', 'web')).stdout).toBe('Adding\nPassword: \nDone')
  })

  it.each(localTargets)('is accepted with %s', async (target) => {
    const {stdout} = await runOnHost(`stop_app --via local --dry-run ${target}`)
    expect(stdout).toContain(`${host.tools}/rabbitmqctl stop_app`)
  })

  it.each([...remoteTargets, '--kubernetes prod/mq'])('is refused with %s', async (target) => {
    for (const command of ['stop_app', 'list_users'])
      expect(await runOnHost(`${command} --via local --dry-run ${target}`)).toMatchObject({
        exitCode: 64,
        stderr: expect.stringContaining("--via is 'local', but"),
      })
  })

  it('fails if PATH has only a link and a wrapper script', async () => {
    const wrappers = mkdtempSync(join(config.directory, 'wrappers-'))
    const script = '#!/bin/sh\nexec rmqctl --script-name rabbitmqctl "$@"\n'
    writeFileSync(join(wrappers, 'rabbitmqctl'), script, {mode: 0o755})
    expect(await runOnHost('stop_app --via local', {PATH: `${host.links}:${wrappers}`})).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining("RabbitMQ's own rabbitmqctl is not in PATH"),
    })
  })

  it.each([
    ['http://localhost:15672', true],
    ['https://mq.example', false],
  ])('can be saved in a profile for %s: %s', async (url, isSaved) => {
    const {exitCode} = await runOnHost(`config add host url=${url} via=local`, {RMQCTL_CONFIG: config.file})
    expect(exitCode === 0).toBe(isSaved)
  })

  it('directs a fallback to the node at the URL', async () => {
    const servers = new Servers()
    onTestFinished(() => servers.close())
    const port = await servers.http((_, response) => {
      response.writeHead(200, brokerHeaders).end('{"node":"hare@host","rabbitmq_version":"4.2.5"}')
    })
    const {stdout} = await runLink(
      'delete_queue',
      '--force',
      'q',
      '--url',
      `http://127.0.0.1:${port}`,
      '--via',
      'local',
    )
    expect(stdout).toBe('real delete_queue --node hare@host --force q\n')
  })

  it('takes over a command with a file if the API is down', async () => {
    const file = join(config.directory, 'backup.json')
    expect((await runLink('export_definitions', file, '--retries=0')).stdout).toBe(`real export_definitions ${file}\n`)
  })

  it("passes on a secret from a script's command line, but not from a file or from rmqctl's own", async () => {
    const json = '{"uri":"amqp://web:bunny@mq"}'
    const file = join(config.directory, 'upstream.json')
    writeFileSync(file, json)
    const argv = ['set_parameter', '--via-always', 'federation-upstream', 'origin']
    expect(await runLink(...argv, json)).toMatchObject({exitCode: 7})
    expect(await runLink(...argv, `@${file}`)).toMatchObject({exitCode: 64})
    expect(await runOnHost(`${argv.join(' ')} ${json} --via local`)).toMatchObject({exitCode: 64})
  })
})

describe('the default node of --via local', () => {
  const closedUrl = 'http://127.0.0.1:15674'
  const refusingUrl = 'http://127.0.0.1:15673'
  const advice = 'name the node with -n'
  const writeTool = (name: string, script: string) =>
    writeFileSync(join(host.tools, name), `#!/bin/sh\n${script}\n`, {mode: 0o755})
  const runScript = (line: string, RMQCTL_URL: string | undefined) =>
    runAs('rabbitmqctl', {PATH, RMQCTL_URL, RMQCTL_VIA: 'local', RMQCTL_RETRIES: '0'}, ...line.split(' '))
  const getQueryFile = () => join(host.tools, 'query')

  function setListeners(ports: Record<string, number>, tool = 'rabbitmq-diagnostics') {
    const listeners = Object.entries({clustering: 25672, ...ports}).map(([protocol, port]) => ({protocol, port}))
    writeTool(tool, `echo "$*" >>${getQueryFile()}; echo 'warning: {locale}'; echo '${JSON.stringify({listeners})}'`)
  }

  beforeEach(() => {
    writeTool('rabbitmqctl', 'exit 7')
    const mockOverview = (origin: string) => nock(origin).persist().get('/api/overview').query(true).optionally()
    mockOverview(refusingUrl).reply(401, {error: 'not_authorized', reason: 'Login failed'}, brokerHeaders)
    mockOverview(closedUrl).reply(503)
  })

  describe.each([
    ['delete_queue q', 77],
    ['reset', 69],
    ['delete_queue q --via-always', 69],
  ])('for %s', (line, exitCode) => {
    it.each([{http: 15672}, {}])('is refused with the listeners %j if another broker has the port', async (ports) => {
      setListeners(ports)
      expect(await runScript(line, refusingUrl)).toMatchObject({exitCode, stderr: expect.stringContaining(advice)})
    })

    it('is refused during an outage if it has another management port', async () => {
      setListeners({https: 15671})
      expect(await runScript(line, closedUrl)).toMatchObject({exitCode: 69, stderr: expect.stringContaining(advice)})
    })

    it('is used if it has the port of the URL', async () => {
      setListeners({https: 15671, http: 15673})
      expect(await runScript(line, refusingUrl)).toMatchObject({exitCode: 7})
    })
  })

  it('is used during an outage if it lacks the management plugin', async () => {
    setListeners({'http/prometheus': 15692})
    // nock accepts every connection, so a closed port needs a process of its own.
    expect(await runLink('status', '--retries=0')).toMatchObject({exitCode: 7})
  })

  it('is used if it is stopped, or has opened its port while booting', async () => {
    writeTool('rabbitmq-diagnostics', 'exit 64')
    expect(await runScript('start_app', closedUrl)).toMatchObject({exitCode: 7})
    expect(await runScript('await_startup', refusingUrl)).toMatchObject({exitCode: 7})
  })

  it('is used if it has the default port of the scheme', async () => {
    setListeners({https: 443})
    expect(await runScript('reset', 'https://localhost')).toMatchObject({exitCode: 7})
  })

  it.each([
    ['delete_queue q -n hare@host', closedUrl],
    ['reset --dry-run', closedUrl],
    ['reset', undefined],
  ])('is not queried for %s with the URL "%s"', async (line, url) => {
    setListeners({https: 15671})
    expect(await runScript(line, url)).toMatchObject({exitCode: 7})
    expect(existsSync(getQueryFile())).toBe(false)
  })

  it.each([
    ['rabbitmq-diagnostics', 'listeners'],
    ['rabbitmqctl', 'status'],
  ])('is queried once with %s %s, and the options that reach it', async (tool, command) => {
    setListeners({http: 15672}, tool)
    await runScript('delete_queue q -l --erlang-cookie bunny --if-empty', closedUrl)
    expect(readFileSync(getQueryFile(), 'utf8')).toBe(`${command} --formatter json --longnames --erlang-cookie bunny\n`)
  })

  it('is refused if the query times out', async () => {
    writeTool('rabbitmq-diagnostics', 'exec /bin/sleep 60')
    const timers = vi.spyOn(clock, 'setTimer').mockImplementation((expire) => {
      expire()
      return () => {}
    })
    onTestFinished(() => timers.mockRestore())
    expect(await runScript('reset', closedUrl)).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('in time'),
    })
  })
})

describe('a node command without --via', () => {
  it.each(localTargets)('suggests the local tool with %s, and does not run it', async (target) => {
    expect(await runOnHost(`stop_app ${target}`)).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining(`if ${host.tools}/rabbitmqctl belongs to this broker, add --via local`),
    })
  })

  it.each(remoteTargets)('suggests ssh with %s', async (target) => {
    expect((await runOnHost(`stop_app ${target}`)).stderr).toContain("such as --via 'ssh {host} {command}'")
  })

  it('suggests Docker if a loopback URL has no local tool', async () => {
    expect((await runOnHost('stop_app', {PATH: host.links})).stderr).toContain("--via 'docker exec -i CONTAINER'")
  })
})
