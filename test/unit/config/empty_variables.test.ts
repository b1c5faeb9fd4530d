import {stringify} from 'smol-toml'
import {beforeEach, describe, expect, it} from 'vitest'

import {useConfigFile} from '../../helpers/config_file.ts'
import {management, origin} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {runAs} from '../../helpers/run.ts'

mockNetwork()
const config = useConfigFile()
const run = (env: NodeJS.ProcessEnv, line: string) =>
  runAs('rmqctl', {RMQCTL_CONFIG: config.file, ...env}, ...line.split(' ').filter(Boolean))
const remote = 'https://mq.example'

beforeEach(() =>
  config.write(stringify({default: {url: origin}, prod: {url: remote}, local: {url: origin}, patient: {timeout: 90}})),
)

describe('an empty variable', () => {
  it.each<[string, string, NodeJS.ProcessEnv?]>([
    ['RMQCTL_URL', ''],
    ['RMQCTL_URL', '', {RMQCTL_URL: ' , '}],
    ['RMQCTL_URL', '', {RMQCTL_PROFILE: 'local'}],
    ['RMQCTL_URL', '--profile patient'],
    ['RMQCTL_URL', '-n rabbit@localhost'],
    ['RMQCTL_PROFILE', ''],
    ['RMQCTL_PROFILE', '--profile patient'],
    ['RMQCTL_CONFIG', ''],
    ['RMQCTL_CONFIG', '--profile local'],
    ['RMQCTL_KUBERNETES', ''],
    ['RMQCTL_SSH', ''],
    ['RMQCTL_SSH', `--url ${origin}`],
    ['RMQCTL_SSH', '', {RMQCTL_URL: origin}],
  ])('%s is refused without a request, with "%s" and %j', async (name, options, env = {}) => {
    expect(await run({[name]: '', ...env}, `purge_queue q ${options}`)).toEqual({
      exitCode: 78,
      stdout: '',
      stderr: `Error: ${name} is set but empty: give it a value, or unset it.\n`,
    })
  })

  it.each<[string, string, NodeJS.ProcessEnv?]>([
    ['RMQCTL_URL', `--url ${remote}`],
    ['RMQCTL_URL', '--profile prod'],
    ['RMQCTL_PROFILE', `--url ${remote}`],
    ['RMQCTL_PROFILE', '--profile prod'],
    ['RMQCTL_PROFILE', '', {RMQCTL_URL: remote}],
    ['RMQCTL_CONFIG', `--config ${config.file}`],
    ['RMQCTL_KUBERNETES', '', {RMQCTL_URL: remote}],
    ['RMQCTL_SSH', '', {RMQCTL_URL: remote}],
    ['RMQCTL_SSH', '--profile local'],
    ['RMQCTL_SSH', `--ssh mq1 --url ${origin}`],
    ['RMQCTL_KUBE_CONTEXT', ''],
    ['RMQCTL_VIA', ''],
    ['RMQCTL_TIMEOUT', ''],
    ['RABBITMQ_NODENAME', ''],
  ])('%s counts as unset with "%s" and %j', async (name, options, env = {}) => {
    const outcome = await run({[name]: '', ...env}, `config show ${options}`)
    expect(outcome).toMatchObject({exitCode: 0, stderr: ''})
    expect(outcome).toEqual(await run({[name]: undefined, ...env}, `config show ${options}`))
  })

  it('RMQCTL_URL leaves the password of the environment to --url', async () => {
    management().get('/api/users').query(true).basicAuth({user: 'guest', pass: 's3cret'}).reply(200, [])
    const outcome = await run({RMQCTL_URL: '', RMQCTL_PASSWORD: 's3cret'}, `list_users --url ${origin}`)
    expect(outcome).toMatchObject({exitCode: 0})
  })

  it('RMQCTL_URL is refused under the name rabbitmqadmin too', async () => {
    const outcome = await runAs('rabbitmqadmin', {RMQCTL_URL: ''}, 'purge', 'queue', 'name=q')
    expect(outcome).toMatchObject({exitCode: 1, stderr: expect.stringContaining('RMQCTL_URL is set but empty')})
  })

  it('RMQCTL_URL does not stop a command without a broker', async () => {
    expect(await run({RMQCTL_URL: '', RMQCTL_PROFILE: ''}, 'config list')).toMatchObject({exitCode: 0})
  })

  it('RMQCTL_VIA does not run the via of the default profile', async () => {
    config.write(stringify({default: {url: origin, via: 'ssh production'}}))
    expect(await run({RMQCTL_VIA: ''}, 'reset --dry-run')).toMatchObject({exitCode: 78, stdout: ''})
    expect(await run({RMQCTL_VIA: ''}, 'reset --dry-run --via env')).toMatchObject({stdout: 'env rabbitmqctl reset\n'})
  })

  it.each(['RMQCTL_KUBE_CONTEXT', 'RMQCTL_KUBE_SERVICE'])('%s is no name for --kubernetes', async (name) => {
    expect(await run({[name]: ''}, 'config show --kubernetes prod/mq')).toMatchObject({
      exitCode: 78,
      stderr: expect.stringContaining(`${name} must be the name of`),
    })
  })

  it('RMQCTL_VHOST does not select the default virtual host', async () => {
    expect(await run({RMQCTL_VHOST: ''}, 'purge_queue q')).toMatchObject({
      exitCode: 65,
      stderr: expect.stringContaining('"" cannot be addressed'),
    })
  })
})
