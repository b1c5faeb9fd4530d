import {mkdtempSync, writeFileSync} from 'node:fs'
import {hostname} from 'node:os'
import {join} from 'node:path'
import {beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {useConfigFile} from '../../../helpers/config_file.js'
import {brokerHeaders} from '../../../helpers/connections.js'
import {mockNetwork} from '../../../helpers/network.js'
import {runAs} from '../../../helpers/run.js'
import {Servers} from '../../../helpers/servers.js'
import {createHiddenTool, runVia} from '../../../helpers/via.js'

mockNetwork()
const config = useConfigFile()

let host: ReturnType<typeof createHiddenTool>
let PATH: string
beforeEach(() => {
  host = createHiddenTool(config.directory)
  PATH = `${host.links}:${host.tools}`
})

const runOnHost = (line: string, env = {}) => runAs('rmqctl', {PATH, RMQCTL_URL: '', ...env}, ...line.split(' '))
const runLink = (...argv: string[]) =>
  runVia(['--script-name', 'rabbitmqctl', ...argv], {PATH, RMQCTL_VIA: 'local', RMQCTL_URL: 'http://127.0.0.1:9'})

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
