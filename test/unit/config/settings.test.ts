import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {devNull, hostname, tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterAll, describe, expect, it} from 'vitest'
import {Login} from '../../../src/client/http/login.ts'
import type {ConnectionFlags} from '../../../src/config/layers.ts'
import {resolveSettings, type Settings} from '../../../src/config/resolve.ts'
import {ToolError} from '../../../src/lib/errors.ts'
import {CertificateAuthority} from '../../helpers/certificates.ts'
import {createTestContext} from '../../helpers/context.ts'

const directory = mkdtempSync(join(tmpdir(), 'rmqctl-settings-'))
const ca = new CertificateAuthority()
afterAll(() => [directory, ca.directory].forEach((each) => void rmSync(each, {recursive: true})))

const write = (name: string, text: string) => {
  const path = join(directory, name)
  writeFileSync(path, text)
  return path
}

/** Reads the settings with this config file. */
const resolve = (flags: ConnectionFlags, env: NodeJS.ProcessEnv = {}, toml = '') =>
  resolveSettings(flags, createTestContext({HOME: '/nope', RMQCTL_CONFIG: write('config.toml', toml), ...env}))

const failure = async (promise: Promise<Settings>) => {
  const error = await promise.catch((thrown: unknown) => thrown)
  expect(error).toBeInstanceOf(ToolError)
  const {exit, message} = error as ToolError
  return {exit, message}
}

const short = hostname().split('.')[0]

describe('settings', () => {
  it('are those of a broker on this machine by default', async () => {
    expect(await resolveSettings({}, createTestContext({HOME: '/nope'}))).toEqual({
      targets: [
        {
          url: new URL('http://localhost:15672'),
          login: expect.any(Login),
          tls: {rejectUnauthorized: true},
          keepsCreatorPermissions: true,
        },
      ],
      retries: 2,
      vhost: '/',
      traceHttp: false,
      hasUrl: false,
    })
  })

  it('come from the highest layer that has them', async () => {
    const toml = '[default]\nvhost = "lower"\ntimeout = 4\n[named]\nvhost = "upper"\n[other]\nvhost = "other"'
    const vhost = async (flags: ConnectionFlags, env: NodeJS.ProcessEnv) => (await resolve(flags, env, toml)).vhost
    expect(await vhost({vhost: 'flag', profile: ['named']}, {RMQCTL_VHOST: 'env'})).toBe('flag')
    expect(await vhost({profile: ['named']}, {RMQCTL_VHOST: 'env'})).toBe('upper')
    expect(await vhost({}, {RMQCTL_VHOST: 'env', RMQCTL_PROFILE: 'other'})).toBe('env')
    expect(await vhost({}, {RMQCTL_PROFILE: 'other'})).toBe('other')
    expect(await vhost({}, {RMQCTL_VHOST: ''})).toBe('')
    expect(await vhost({vhost: ''}, {})).toBe('')
    expect((await resolve({profile: ['named']}, {}, toml)).timeout).toBe(4)
    expect((await resolve({timeout: 0}, {RMQCTL_TIMEOUT: '9'}, toml)).timeout).toBe(0)
    expect((await resolve({}, {RMQCTL_TIMEOUT: '9'}, toml)).timeout).toBe(9)
  })

  it('turn on the trace by flag or variable', async () => {
    expect((await resolve({'trace-http': true})).traceHttp).toBe(true)
    expect((await resolve({}, {RMQCTL_TRACE_HTTP: '1'})).traceHttp).toBe(true)
    expect((await resolve({}, {RMQCTL_TRACE_HTTP: 'false'})).traceHttp).toBe(false)
  })
})

describe('a node', () => {
  const url = async (flags: ConnectionFlags, env: NodeJS.ProcessEnv = {}, toml = '') =>
    (await resolve(flags, env, toml)).targets[0]?.url.href

  const named = async (...settings: Parameters<typeof resolve>) => (await resolve(...settings)).node?.name

  it('gets the short name of this host if it has no host', async () => {
    expect(await named({node: 'foo'})).toBe(`foo@${short}`)
    expect(await named({node: 'foo@bar.example'})).toBe('foo@bar.example')
    expect(await named({}, {RABBITMQ_NODENAME: 'foo'})).toBe(`foo@${short}`)
  })

  it('without a host is left to the cluster of the URL, and rabbit is its serving node', async () => {
    const url = ['http://mq']
    for (const node of ['rabbit', 'rabbit@']) {
      expect(await named({node, url})).toBeUndefined()
      expect(await named({node}, {RMQCTL_URL: 'http://mq'})).toBeUndefined()
      expect(await named({node}, {}, '[default]\nurl = "http://mq"')).toBeUndefined()
    }
    for (const node of ['foo', 'foo@']) expect(await named({node, url})).toBe('foo')
    expect(await named({node: 'foo@bar', url})).toBe('foo@bar')
    expect(await named({node: '@bar', url})).toBe('rabbit@bar')
  })

  it('is used with the URL of its own layer and of those below', async () => {
    const env = {RABBITMQ_NODENAME: 'rabbit@here'}
    const toml =
      '[default]\nurl = "http://mq"\n[prod]\nurl = "http://prod"\n[lab]\nurl = "http://lab"\nnode = "rabbit@lab"\n'
    expect(await named({}, env)).toBe('rabbit@here')
    expect(await named({}, env, toml)).toBe('rabbit@here')
    expect(await named({}, {...env, RMQCTL_URL: 'http://mq'}, toml)).toBe('rabbit@here')
    expect(await named({url: ['http://mq']}, env, toml)).toBeUndefined()
    expect(await named({profile: ['prod']}, env, toml)).toBeUndefined()
    expect(await named({profile: ['lab']}, env, toml)).toBe('rabbit@lab')
    expect(await named({profile: ['lab'], url: ['http://mq']}, env, toml)).toBeUndefined()
  })

  it('determines the URL if it comes from a flag and no layer has a URL', async () => {
    expect(await url({node: 'rabbit@mq1'})).toBe('http://mq1:15672/')
    expect(await url({node: 'rabbit'})).toBe(`http://${short?.toLowerCase()}:15672/`)
    expect(await url({node: 'rabbit@mq1', insecure: true})).toBe('https://mq1:15671/')
    expect(await url({node: 'rabbit@mq1', insecure: false})).toBe('http://mq1:15672/')
    expect(await url({node: 'rabbit@mq1'}, {RMQCTL_CACERT: ca.cert})).toBe('https://mq1:15671/')
    expect(await url({node: 'rabbit@mq1'}, {}, `[default]\ncacert = "${ca.cert}"`)).toBe('https://mq1:15671/')
    expect(await url({node: 'rabbit@mq1'}, {RMQCTL_URL: 'http://mq'})).toBe('http://mq/')
    expect(await url({node: 'rabbit@mq1'}, {}, '[default]\nurl = "http://mq"')).toBe('http://mq/')
  })

  it('of another layer does not determine the URL', async () => {
    expect(await url({}, {RABBITMQ_NODENAME: 'rabbit@mq1'})).toBe('http://localhost:15672/')
    expect(await url({}, {}, '[default]\nnode = "rabbit@mq1"')).toBe('http://localhost:15672/')
  })

  for (const node of ['rabbit@evil/path', 'rabbit@a:b@c', 'rabbit@-x', 'rabbit@a?b']) {
    it(`named ${node} is refused`, async () => {
      const message = expect.stringMatching(/^Unsupported node name: hostname is invalid/)
      expect(await failure(resolve({node}))).toEqual({exit: 'dataError', message})
    })
  }

  it('given only as a host defaults to the name rabbit', async () => {
    const node = await named({node: '@mq1'})
    expect({node, url: await url({node: '@mq1'})}).toEqual({node: 'rabbit@mq1', url: 'http://mq1:15672/'})
  })
})

describe('a configuration file', () => {
  it('is looked for in the user’s config directory, and may be missing', async () => {
    const home = mkdtempSync(join(directory, 'home-'))
    const {mkdirSync} = await import('node:fs')
    for (const [path, vhost] of [
      ['.config', 'home'],
      ['xdg', 'xdg'],
    ] as const) {
      mkdirSync(join(home, path, 'rmqctl'), {recursive: true})
      writeFileSync(join(home, path, 'rmqctl', 'config.toml'), `[default]\nvhost = "${vhost}"`)
    }
    const vhost = async (env: NodeJS.ProcessEnv) => (await resolveSettings({}, createTestContext(env))).vhost
    expect(await vhost({HOME: home})).toBe('home')
    expect(await vhost({HOME: home, XDG_CONFIG_HOME: join(home, 'xdg')})).toBe('xdg')
    expect(await vhost({HOME: home, XDG_CONFIG_HOME: 'xdg'})).toBe('home')
    expect(await vhost({HOME: home, XDG_CONFIG_HOME: '/nope'})).toBe('/')
    expect(await vhost({HOME: '/dev/null'})).toBe('/')
  })

  it('comes from the flag before the variable', async () => {
    const flag = write('flag.toml', '[default]\nvhost = "flag"')
    expect((await resolve({config: flag}, {}, '[default]\nvhost = "variable"')).vhost).toBe('flag')
  })

  it('names files relative to its directory', async () => {
    write('password', 's3cret\nnot this\n')
    const {targets} = await resolve({}, {}, '[default]\nusername = "alice"\npassword_file = "password"')
    expect(await targets[0]?.login.getCredentials()).toMatchObject({username: 'alice', password: 's3cret'})
  })

  const cases: Array<[string, ConnectionFlags, NodeJS.ProcessEnv, string, RegExp]> = [
    ['that is missing', {config: '/nope/x.toml'}, {}, '', /\/nope\/x\.toml of --config cannot be read \(ENOENT\)/],
    ['of the variable that is missing', {}, {RMQCTL_CONFIG: '/nope/x.toml'}, '', /of RMQCTL_CONFIG cannot be read/],
    [
      'without the requested profile',
      {profile: ['prod']},
      {},
      '[default]',
      /"prod" of --profile is not in .*config\.toml/,
    ],
    ['without the profile of the variable', {}, {RMQCTL_PROFILE: 'prod'}, '', /"prod" of RMQCTL_PROFILE is not in/],
    [
      'that is not TOML',
      {},
      {},
      '[default]\npassword = s3cret\n',
      /config\.toml is not valid TOML at line 2, column 12: invalid value\. If the value is text, put it in quotes\.$/,
    ],
    [
      'with an unknown key',
      {},
      {},
      '[default]\npasword = "s3cret"',
      /Unknown setting "pasword" of profile "default" in .*config\.toml/,
    ],
    ['with a value outside any profile', {}, {}, 'default = "s3cret"', /must contain only tables/],
    [
      'with a number instead of a string',
      {},
      {},
      '[default]\nvhost = 1',
      /vhost of profile "default" in .* must be a string/,
    ],
    [
      'with a string instead of a number',
      {},
      {},
      '[default]\ntimeout = "1"',
      /timeout of .* integer number of seconds/,
    ],
    ['with a string instead of a count', {}, {}, '[default]\nretries = "1"', /retries of .* must be an integer\.$/],
    ['with a fraction', {}, {}, '[default]\ntimeout = 1.5', /timeout of .* integer number of seconds/],
    [
      'with a string instead of a boolean',
      {},
      {},
      '[default]\ninsecure = "true"',
      /insecure of .* must be true or false/,
    ],
    ['with a number instead of a URL', {}, {}, '[default]\nurl = [1]', /url of .* must be a string or a list/],
    ['with a bad URL', {}, {}, '[default]\nurl = "mq"', /The URL mq in url of profile "default" in .* must begin/],
    [
      'with two passwords',
      {},
      {},
      '[default]\npassword = "s3cret"\npassword_file = "x"',
      /Only one of password of .* and password_file/,
    ],
  ]
  for (const [name, flags, env, toml, message] of cases) {
    it(`${name} is refused`, async () => {
      const error = await failure(resolve(flags, env, toml))
      expect(error).toEqual({exit: 'config', message: expect.stringMatching(message)})
      expect(error.message).not.toContain('s3cret')
    })
  }
})

describe('an invalid value', () => {
  const cases: Array<[ConnectionFlags, NodeJS.ProcessEnv, string, RegExp]> = [
    [{url: ['mq']}, {}, 'usage', /in --url/],
    [{}, {RMQCTL_URL: 'amqp://alice:s3cret@mq'}, 'config', /RMQCTL_URL is an AMQP URI/],
    [{}, {RMQCTL_TIMEOUT: '1.5'}, 'config', /RMQCTL_TIMEOUT must be an integer/],
    [{}, {RMQCTL_TIMEOUT: '-1'}, 'config', /RMQCTL_TIMEOUT/],
    [{}, {RMQCTL_INSECURE: 'yes'}, 'config', /RMQCTL_INSECURE must be 1 or true/],
    [{}, {RMQCTL_TRACE_HTTP: 'yes'}, 'config', /RMQCTL_TRACE_HTTP/],
    [{password: 's3cret', 'password-file': '/nope'}, {}, 'usage', /Only one of --password and --password-file/],
    [{username: 'a:b', password: 's3cret'}, {}, 'config', /colon/],
    [{'password-file': '/nope'}, {}, 'config', /\/nope of --password-file cannot be read \(ENOENT\)/],
    [{'password-file': devNull}, {}, 'config', /of --password-file has no password/],
    [{username: 'alice'}, {}, 'config', /no password for the user "alice" at http:\/\/localhost:15672/],
    [{url: ['https://mq'], cacert: '/nope'}, {}, 'config', /\/nope of --cacert/],
  ]
  for (const [flags, env, exit, message] of cases) {
    it(`is refused, ${JSON.stringify({...flags, ...env})}`, async () => {
      const error = await failure(resolve(flags, env))
      expect(error).toEqual({exit, message: expect.stringMatching(message)})
      expect(error.message).not.toContain('s3cret')
    })
  }
})

describe('several URLs', () => {
  const both = [new URL('http://a'), new URL('https://b:1/x')]
  const targets = async (...args: Parameters<typeof resolve>) => (await resolve(...args)).targets

  it('come from the flag, the variable or the profile', async () => {
    const urls = async (...args: Parameters<typeof resolve>) => (await targets(...args)).map(({url}) => url)
    expect(await urls({url: ['http://a', 'https://b:1/x/']})).toEqual(both)
    expect(await urls({}, {RMQCTL_URL: 'http://a, https://b:1/x,'})).toEqual(both)
    expect(await urls({}, {}, '[default]\nurl = ["http://a", "https://b:1/x"]')).toEqual(both)
  })

  it('keep their own users', async () => {
    const env = {RMQCTL_URL: 'http://alice:a,1@a,http://b', RMQCTL_USERNAME: 'bob', RMQCTL_PASSWORD: 'b1'}
    const logins = async (...args: Parameters<typeof resolve>) =>
      Promise.all((await targets(...args)).map(({login}) => login.getCredentials()))
    expect(await logins({}, env)).toEqual([
      {username: 'alice', password: 'a,1', source: 'RMQCTL_URL'},
      {username: 'bob', password: 'b1', source: 'RMQCTL_PASSWORD'},
    ])
    expect(await logins({url: ['http://alice:a1@a', 'http://b']})).toEqual([
      {username: 'alice', password: 'a1', source: '--url'},
      {username: 'guest', password: 'guest'},
    ])
  })
})

describe('a proxy', () => {
  const through = async (...args: Parameters<typeof resolve>) =>
    (await resolve(...args)).targets.map(({proxy}) => proxy?.source)
  const env = {http_proxy: 'http://alice:s3cret@proxy', NO_PROXY: 'lab'}

  it('comes from the flag, the variables or the profile, for each URL', async () => {
    expect(await through({url: ['http://mq', 'http://lab', 'https://mq', 'http://localhost']}, env)).toEqual([
      'http_proxy',
      undefined,
      undefined,
      undefined,
    ])
    expect(await through({node: 'rabbit@mq'}, env)).toEqual(['http_proxy'])
    expect(await through({url: ['http://mq'], proxy: 'http://x'}, env)).toEqual(['--proxy'])
    expect(await through({url: ['http://mq']}, {...env, RMQCTL_PROXY: 'http://x'})).toEqual(['RMQCTL_PROXY'])
    expect(await through({}, {}, '[default]\nurl = "http://mq"\nproxy = "http://x"')).toEqual([
      expect.stringMatching(/^proxy of profile/),
    ])
    expect(await through({}, env, '[default]\nurl = "http://mq"\nproxy = ""')).toEqual([undefined])
  })

  it('of a profile is used only for the URL of that profile', async () =>
    expect(await through({url: ['http://mq']}, {}, '[default]\nurl = "http://x"\nproxy = "http://x"')).toEqual([
      undefined,
    ]))
})

describe('cacert and insecure', () => {
  const url = 'url = "https://mq"'
  const cacert = `cacert = ${JSON.stringify(ca.cert)}`
  const prod = {profile: ['prod']}
  const [insecureEnv, cacertEnv] = [{RMQCTL_INSECURE: '1'}, {RMQCTL_CACERT: ca.cert}]

  it.each<[string, boolean, ConnectionFlags, NodeJS.ProcessEnv, string]>([
    ['the CA of --profile over the variable', true, prod, insecureEnv, `[prod]\n${url}\n${cacert}`],
    ['--cacert over the variable', true, {cacert: ca.cert}, insecureEnv, `[default]\n${url}`],
    ['--cacert over --profile', true, {...prod, cacert: ca.cert}, {}, `[prod]\n${url}\ninsecure = true`],
    ['the CA of a variable over the default profile', true, {}, cacertEnv, `[default]\n${url}\ninsecure = true`],
    ['--insecure over the CA of --profile', false, {...prod, insecure: true}, {}, `[prod]\n${url}\n${cacert}`],
    ['the variable over the CA of the default profile', false, {}, insecureEnv, `[default]\n${url}\n${cacert}`],
    ['--profile over the CA of a variable', false, prod, cacertEnv, `[prod]\n${url}\ninsecure = true`],
    ['the variable for a profile without a CA', false, prod, insecureEnv, `[prod]\n${url}`],
    ['the CA of another cluster', false, {...prod, url: ['https://lab']}, insecureEnv, `[prod]\n${url}\n${cacert}`],
    ['both in one source', false, prod, {}, `[prod]\n${url}\n${cacert}\ninsecure = true`],
  ])('are one setting: with %s, verification is %s', async (_, isVerified, flags, env, toml) => {
    expect((await resolve(flags, env, toml)).targets[0]?.tls.rejectUnauthorized).toBe(isVerified)
  })
})
