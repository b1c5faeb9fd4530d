import {stringify} from 'smol-toml'
import {describe, expect, it} from 'vitest'

import {useConfigFile} from '../../helpers/config_file.ts'

const config = useConfigFile()
const text = `# The brokers of the shop.
[default]
url = [ # both
  "http://localhost:1", # one
  'http://localhost:2',
]
"vhost" = """
[prod]
vhost = 'no'""" # odd

# Production, mind.
[ prod ] # Berlin
url = "http://localhost:3"  # tunnel
timeout=5

[last]
`

describe('config edit', () => {
  it.skipIf(process.platform === 'win32')(
    'changes, adds and removes settings, and keeps comments and order',
    async () => {
      config.write(text, 0o644)
      const argv = ['url=http://localhost:4', 'vhost=orders', '--unset', 'timeout']
      expect(await config.run('edit', 'prod', ...argv)).toEqual({
        exitCode: 0,
        stdout: `Changing profile "prod" in ${config.file} ...\n`,
        stderr: '',
      })
      expect(config.read()).toBe(
        text.replace('"http://localhost:3"  #', '"http://localhost:4"  #').replace('timeout=5\n', 'vhost = "orders"\n'),
      )
      expect(config.mode()).toBe(0o600)
    },
  )

  it('replaces values that span several lines', async () => {
    config.write(text)
    await config.run('edit', 'default', 'url=http://localhost', 'vhost=x')
    expect(config.read().split('\n').slice(0, 4)).toEqual([
      '# The brokers of the shop.',
      '[default]',
      'url = "http://localhost"',
      '"vhost" = "x" # odd',
    ])
  })

  it('fills an empty profile at the end of the file', async () => {
    config.write('[a]\n[b]')
    await config.run('edit', 'b', 'vhost=b')
    await config.run('edit', 'a', 'vhost=a')
    expect(config.read()).toBe('[a]\nvhost = "a"\n[b]\nvhost = "b"\n')
  })

  it('refuses a change that it cannot make safely', async () => {
    for (const odd of ['prod = {vhost = "a"}\n', 'prod.vhost = "a"\n', '[prod]\n"vhost" = "a"\n[prod.more]\nx = 1\n']) {
      config.write(odd)
      const outcome = await config.run('edit', 'prod', 'vhost=b')
      if (odd.includes('more')) expect(outcome).toMatchObject({exitCode: 0})
      else {
        expect(outcome).toMatchObject({exitCode: 78, stderr: expect.stringMatching(/edit safely: edit it manually/)})
        expect(config.read()).toBe(odd)
      }
    }
  })

  it('refuses an unknown profile and an unknown setting', async () => {
    config.write(text)
    expect(await config.run('edit', 'dev', 'vhost=b')).toMatchObject({
      exitCode: 65,
      stderr: `Error: There is no profile "dev" in ${config.file}.\n`,
    })
    expect(await config.run('edit', 'prod', '--unset', 'vhosts')).toMatchObject({exitCode: 64})
    expect(await config.run('edit', 'prod')).toMatchObject({exitCode: 64})
    expect(config.read()).toBe(text)
  })
})

describe('a profile that would contradict itself', () => {
  const url = 'https://mq.example'

  it.each([
    [{url, password: 's3cret'}, 'oauth_issuer=https://idp.example oauth_client_id=a', 'password and oauth_issuer'],
    [{url, password_file: 'missing'}, '--prompt token', 'password_file and token'],
    [{url, password: 's3cret'}, '--prompt token --dry-run', 'password and token'],
    [{url: 'https://alice:s3cret@mq.example'}, 'password=hunter2', 'url contains credentials'],
    [{url: 'https://alice@mq.example'}, 'token=hunter2', 'url contains credentials'],
    [{url: 'https://alice@mq.example'}, 'username=bob', 'username would be ignored'],
    [{url, ssh: 'bastion'}, 'proxy=http://proxy', 'ssh and proxy'],
    [{url}, 'kube_service=mq', 'kube_service requires --kubernetes'],
    [{url, tls_server_name: 'mq'}, 'url=http://mq', 'requires an https:// URL'],
  ])('is not saved: %j with %s', async (prod, line, reason) => {
    config.write(stringify({prod}))
    const outcome = await config.run('edit', 'prod', ...line.split(' '))
    expect(outcome).toMatchObject({exitCode: 64, stderr: expect.stringContaining(reason)})
    expect(config.read()).toBe(stringify({prod}))
  })

  it.each([
    [{url, vhost: 'a', password: 's3cret'}, 'token=hunter2', ['--unset KEY']],
    [{url, tls_server_name: 'mq'}, 'url=http://mq', ['--unset KEY']],
    [{url}, 'kube_service=mq', null],
  ])('is refused with advice on --unset if a setting is saved: %j with %s', async (prod, setting, options) => {
    config.write(stringify({prod}))
    expect((await config.run('edit', 'prod', setting)).stderr.match(/(?<=add )--unset \w+/g)).toEqual(options)
  })

  it.each([
    [{url, password: 's3cret'}, 'token=hunter2 --unset password'],
    [{url, password: 's3cret', token: 's3cret'}, '--unset token'],
    [{url: 'https://alice@mq.example'}, 'password_file=missing'],
  ])('is not the result of %j with %s', async (prod, line) => {
    config.write(stringify({prod}))
    expect(await config.run('edit', 'prod', ...line.split(' '))).toMatchObject({exitCode: 0})
  })
})
