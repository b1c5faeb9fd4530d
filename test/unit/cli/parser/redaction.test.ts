import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {describe, expect, it} from 'vitest'
import {redactSecrets} from '../../../../src/lib/redact.ts'
import {management} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, runAs} from '../../../helpers/run.ts'

mockNetwork()

/** Values of a parameter that contain a secret, and how they must be printed. */
const values = [
  [String.raw`{"uri":"amqp:\/\/u:s3cret@h"}`, '{"uri":"amqp://****@h"}'],
  [String.raw`{"uri":"amqp\u003a//u:s3cret@h"}`, '{"uri":"amqp://****@h"}'],
  ['{"uri":["amqp://h","amqp://u:s3cret@h"]}', '{"uri":["amqp://h","amqp://****@h"]}'],
  ['{"uri":"amqp://u:my s3cret@h"}', '{"uri":"amqp://****@h"}'],
  ['{"uri":"amqps://h?password=s3cret"}', '{"uri":"amqps://h?password=****"}'],
  ['{"uri":"amqp://u:s3cret@h","uri":"amqp://h"}', '{"uri":"amqp://****@h","uri":"amqp://h"}'],
  ['{"password":"s3cret"}', '{"password":"****"}'],
  [String.raw`{"pass\u0077ord":"s3cret"}`, String.raw`{"pass\u0077ord":"****"}`],
  ['{ "a": {"client-secret": ["s3cret"]}, "n": 1e400 }', '{ "a": {"client-secret": ["****"]}, "n": 1e400 }'],
  ['{"pasword":"s3cret"}', '{"pasword":"****"}'],
  ['{"kty":"oct","k":"s3cret"}', '{"kty":"oct","k":"****"}'],
  [String.raw`{"more":"{\"password\":\"s3cret\"}"}`, String.raw`{"more":"{\"password\":\"****\"}"}`],
  // Broken JSON, because errors quote invalid command lines too.
  ['{"password":"s3cret', '{"password":"****"'],
  ['{password:s3cret}', '{password:****}'],
  ["{'password':'s3cret'}", "{'password':'****'}"],
] as const

const always = {RMQCTL_VIA: 'sudo', RMQCTL_VIA_ALWAYS: '1'}
const upstream = (value: string) => ['set_parameter', 'federation-upstream', 'up', value]

describe('a secret in JSON, in any notation', () => {
  for (const [value, shown] of values) {
    it(`is found in ${shown}`, async () => {
      const refused = await runAs('rmqctl', always, ...upstream(value))
      expect(refused).toMatchObject({
        exitCode: 64,
        stdout: '',
        stderr: expect.stringMatching(/^Error: an argument contains/),
      })
      const given = await runAs('rabbitmqctl', {}, ...upstream(value), 'surplus')
      expect(given.stderr).toContain(`Arguments given:\n\tset_parameter federation-upstream up ${shown} surplus\n`)
      const dryRun = await runAs(
        'rmqctl',
        {...always, RMQCTL_VIA_SECRETS_IN_ARGV: '1'},
        '--dry-run',
        ...upstream(value),
      )
      expect(dryRun.stdout).toContain(
        `sudo rabbitmqctl set_parameter federation-upstream up '${shown.replaceAll("'", `'\\''`)}'\n`,
      )
    })
  }

  for (const value of [
    '{"uri":"amqp://h:5672/v"}',
    '{"max-age":"1D"}',
    '["a@b"]',
    '"x"',
    '{"n":12345678901234567890,"has_password":true}',
  ])
    it(`is not found in ${value}`, () => expect(redactSecrets(value)).toBe(value))

  it('is redacted if a batch prints the line', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'rmqctl-secrets-'))
    const file = join(directory, 'batch')
    writeFileSync(file, `set_parameter federation-upstream up '${values[0][0]}'\n--pasword s3cret list_users\n`)
    expect((await run('batch', file)).stderr).toBe("Error: nothing was run: line 2: unknown command '****'.\n")
    writeFileSync(file, `set_parameter federation-upstream up '${values[0][0]}'\n`)
    management().put('/api/parameters/federation-upstream/%2F/up').reply(400, {
      error: 'bad_request',
      reason: 'Validation failed\n\n"amqp://u:s3cret@h" not a valid URI',
    })
    const {exitCode, stderr} = await run('-q', 'batch', file)
    rmSync(directory, {recursive: true})
    expect(exitCode).toBe(69)
    expect(stderr).toContain('"amqp://****@h" not a valid URI')
    expect(stderr).toContain(`: set_parameter federation-upstream up '{"uri":"amqp://****@h"}'\n`)
  })
})

describe('the value of a misspelt secret option', () => {
  for (const [input, shown] of [
    ['list_users --pasword=s3cret', 'list_users --pasword=****'],
    ['list_users --pasword s3cret', 'list_users --pasword ****'],
    ['list_users --passwrod=s3cret', 'list_users --passwrod=****'],
    ['list_users --tokne=s3cret', 'list_users --tokne=****'],
    ['list_users --user-pass=s3cret', 'list_users --user-pass=****'],
    ['list_users uri=amqp://u:s3cret@h', 'list_users uri=amqp://****@h'],
  ] as const) {
    it(`is redacted: ${shown}`, async () => {
      const {exitCode, stderr} = await runAs('rabbitmqctl', {}, ...input.split(' '))
      expect(exitCode).toBe(64)
      expect(stderr).toContain(`\nArguments given:\n\t${shown}\n`)
    })
  }

  it('is not shown if it is read as a command', async () => {
    const {exitCode, stderr} = await run('--pasword', 's3cret', 'list_users')
    expect({exitCode, stderr}).toEqual({
      exitCode: 64,
      stderr: 'Unknown option --pasword. Did you mean --password?\n',
    })
  })

  it('is redacted, while other options keep their values', async () => {
    const {stderr} = await runAs('rabbitmqctl', {}, 'list_users', '--note=x', '--reset', 'y', '--bogus=z')
    expect(stderr).toContain(
      '--note : \n--reset : \n--bogus : \nArguments given:\n\tlist_users --note=x --reset y --bogus=z\n',
    )
  })
})

describe('a secret in the command line of --via', () => {
  for (const [via, shown] of [
    ['sshpass -p s3cret ssh -p 22 {host} {command}', 'sshpass -p **** ssh -p 22 {host} {command}'],
    ["sshpass -p's3cret x' ssh {host} {command}", 'sshpass -p**** ssh {host} {command}'],
    ['env SSHPASS=s3cret sshpass -e ssh {host} {command}', 'env SSHPASS=**** sshpass -e ssh {host} {command}'],
    ['kubectl --token s3cret exec -i {host} --', 'kubectl --token **** exec -i {host} --'],
    ['docker -H tcp://u:s3cret@h exec -i {host}', 'docker -H tcp://****@h exec -i {host}'],
    [`sh -c 'sshpass -p "s3cret x" "$@"' --`, `sh -c 'sshpass -p **** "$@"' --`],
  ] as const) {
    it(`is redacted: ${shown}`, async () => {
      const env = {RMQCTL_VIA: via, RABBITMQ_NODENAME: 'rabbit@mq1'}
      const {stdout} = await runAs('rmqctl', {...env, RMQCTL_TRACE_HTTP: ''}, 'config', 'show', '--formatter', 'json')
      expect(JSON.parse(stdout)).toContainEqual({setting: 'via', value: shown, origin: 'RMQCTL_VIA'})
      const dryRun = await runAs('rmqctl', env, '--dry-run', 'stop_app')
      expect(dryRun).toMatchObject({exitCode: 0, stdout: expect.stringContaining('****')})
    })
  }
})

it('does not backtrack catastrophically on a malicious text', () => {
  const long = ['://', 'a=', 'pass', '"', "'", '{"', '://a:b', '{', '"\\', 'a '].map((part) => part.repeat(50_000))
  // CPU time does not depend on the load of the machine.
  const before = process.cpuUsage()
  for (const text of long) redactSecrets(text)
  expect(process.cpuUsage(before).user / 1e6).toBeLessThan(20)
})
