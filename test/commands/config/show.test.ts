import {describe, expect, it} from 'vitest'

import {useConfigFile} from '../../helpers/config_file.ts'

const config = useConfigFile()

async function shown(env: NodeJS.ProcessEnv, ...argv: string[]) {
  const outcome = await config.runWith(
    {RMQCTL_CONFIG: config.file, RMQCTL_RETRIES: '', ...env},
    'show',
    '--formatter',
    'json',
    ...argv,
  )
  expect(outcome).toMatchObject({exitCode: 0, stderr: ''})
  expect(outcome.stdout).not.toContain('s3cret')
  const rows: Array<Record<'setting' | 'value' | 'origin', string>> = JSON.parse(outcome.stdout)
  return rows.map(({setting, value, origin}) => `${setting}=${value} (${origin})`)
}

const builtIn = ['endpoint_order=given', 'insecure=false', 'retries=2', 'vhost=/', 'trace_http=false'].map(
  (each) => `${each} (built in)`,
)

describe('config show', () => {
  it('prints the built-in defaults', async () => {
    config.write('')
    expect(await shown({})).toEqual([
      `config=${config.file} (RMQCTL_CONFIG)`,
      'url=http://localhost:15672 (built in)',
      'username=guest (built in)',
      'password=**** (built in)',
      ...builtIn,
    ])
  })

  it('names the flag, the variable or the key of each setting', async () => {
    config.write(
      '[prod]\nurl = ["https://x", "https://bob:s3cret2@y/p"]\nusername = "alice"\npassword_command = "false"\nproxy = "http://u:s3cret@p"\nkey_passphrase = "s3cret"\n[other]\n',
    )
    const sourceOf = (key: string) => `(${key} of profile "prod")`
    const env = {RMQCTL_PROFILE: 'other', RMQCTL_VHOST: 'v', RABBITMQ_NODENAME: 'rabbit@y', RMQCTL_TRACE_HTTP: '1'}
    expect(await shown(env, '--profile', 'prod', '-t', '9', '-n', 'rabbit@x')).toEqual([
      `config=${config.file} (RMQCTL_CONFIG)`,
      'profile=prod (--profile)',
      `url=https://x ${sourceOf('url')}`,
      `username=alice ${sourceOf('username')}`,
      `password=**** ${sourceOf('password_command')}`,
      `proxy=http://p ${sourceOf('proxy')}`,
      `url=https://y/p ${sourceOf('url')}`,
      `username=bob ${sourceOf('url')}`,
      `password=**** ${sourceOf('url')}`,
      `proxy=http://p ${sourceOf('proxy')}`,
      'endpoint_order=given (built in)',
      `key_passphrase=**** ${sourceOf('key_passphrase')}`,
      'insecure=false (built in)',
      'timeout=9 (--timeout)',
      'retries=2 (built in)',
      'vhost=v (RMQCTL_VHOST)',
      'node=rabbit@x (--node)',
      'trace_http=true (RMQCTL_TRACE_HTTP)',
    ])
  })

  it('omits credentials that belong to another URL', async () => {
    config.write('[default]\nurl = "http://x"\ntoken = "s3cret"\ninsecure = true\n')
    const rows = await shown({}, '--url', 'http://y')
    expect(rows.slice(2, 5)).toEqual(['url=http://y (--url)', 'username=guest (built in)', 'password=**** (built in)'])
    expect(rows).toContain('insecure=false (built in)')
    expect((await shown({})).slice(1, 4)).toEqual([
      'profile=default (built in)',
      'url=http://x (url of profile "default")',
      'token=**** (token of profile "default")',
    ])
  })

  it('reports when the user will be prompted for a password', async () => {
    config.write('')
    expect(await shown({}, '--username', 'alice')).toContain('password=**** (interactive prompt)')
    expect(await shown({}, '-n', 'rabbit@mq')).toContain('url=http://mq:15672 (--node)')
  })

  it('fails if a setting cannot be used', async () => {
    config.write('')
    expect(await config.run('show', '--profile', 'nope')).toMatchObject({
      exitCode: 78,
      stdout: expect.not.stringContaining('url'),
    })
  })
})
