import {copyFileSync, rmSync, writeFileSync} from 'node:fs'

import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {type StartedBroker, startBroker} from '../helpers/broker/index.ts'
import {findFreePorts} from '../helpers/broker/ports.ts'
import {CertificateAuthority} from '../helpers/certificates.ts'
import {waitForBroker} from '../helpers/live/clients.ts'
import {compareOn, compareOnce, type ParityCase, sortJsonKeys} from '../helpers/live/compare.ts'
import {createToolLink, recordDifference, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const version = inject('version')
const isOld = version === '3.10.8'
const tool = 'rabbitmq-diagnostics'
const variations = [[], ['-q'], ['-s'], ['--formatter', 'json']]

describe('an unhealthy node', () => {
  const ca = new CertificateAuthority(2)
  let broker: StartedBroker
  const compare = (each: ParityCase) => compareOn(broker, each)

  const inAll = async (argv: string[], extra: Partial<ParityCase> = {}) => {
    for (const options of variations)
      await compare({tool, args: [...argv, ...options], normalize: sortJsonKeys, ...extra})
  }

  const check = (path: string) => callApi(broker, 'GET', `/health/checks/${path}`)

  beforeAll(async () => {
    const [ports] = await findFreePorts(1)
    const {cert, key} = ca.sign('server', 'DNS:localhost', 20)
    broker = await startBroker({
      version,
      config: [
        `listeners.ssl.default = 127.0.0.1:${ports?.amqp}`,
        `ssl_options.cacertfile = ${ca.cert}`,
        `ssl_options.certfile = ${cert}`,
        `ssl_options.keyfile = ${key}`,
      ],
    })
  })
  afterAll(() => broker?.stop())

  describe('whose certificates expire', () => {
    /** Sorts the keys of Elixir maps, for versions whose maps have no order. */
    const sorted = (text: string) =>
      isOld || !text.startsWith('%{') ? sortJsonKeys(text) : text.split('\n').map(sortedMap).join('\n')
    function steady(text: string): string {
      if (!isVersionAtLeast('4.3.7')) return sorted(text)
      recordDifference('from 4.3.7, the API does not name the files')
      const withoutFiles = text.replace(/"?(ca)?certfile"?: ?"[^"]+",? ?/g, '')
      return sorted(withoutFiles.replace(/, ?\}/g, '}'))
    }
    const sortedMap = (line: string) =>
      line.replace(/^%\{(.*)\}$/, (_, members: string) =>
        members
          .split(/, (?=\w+: )/)
          .sort()
          .join(),
      )
    const expire = ['check_certificate_expiration']
    const json = ['--formatter', 'json']

    const periods = [['--within', '3', '--unit', 'days'], [], ['--within', '1', '--unit', 'YEARS']]
    it('passes if they are valid beyond the period', async () => {
      await compare({tool, args: [...expire, '--within', '1', '--unit', 'days']})
      await compare({tool, args: [...expire, '--within', '0', '--unit', 'weeks', ...json]})
    })

    it('fails if the CA certificate expires, or both', async () => {
      for (const period of periods)
        for (const options of [[], ['-s'], json])
          await compare({tool, args: [...expire, ...period, ...options], normalize: steady})
    })

    it('fails if one has expired', async () => {
      copyFileSync(ca.sign('expired', 'DNS:localhost', -1).cert, `${ca.directory}/server.pem`)
      for (const options of [[], json])
        await compare({tool, args: [...expire, '--within', '0', ...options], normalize: steady})
    })

    // The API of 3.10.8 and 4.0.5 crashes at such a file.
    it.runIf(isVersionAtLeast('4.3'))('fails if a file is missing or not a certificate', async () => {
      const file = `${ca.directory}/server.pem`
      writeFileSync(file, 'nothing')
      for (const options of [[], json]) await compare({tool, args: [...expire, ...options], normalize: steady})
      rmSync(file)
      for (const options of [[], json]) await compare({tool, args: [...expire, ...options], normalize: steady})
    })
  })

  it('accepts every alias of a protocol over TLS', async () => {
    for (const name of ['amqps', 'AMQP/SSL']) await compare({tool, args: ['check_protocol_listener', name]})
    await compare({tool, args: ['listeners']})
  })

  it('reports a virtual host that is down', async () => {
    const vhost = 'down "b" ä'
    await callApi(broker, 'PUT', `/vhosts/${encodeURIComponent(vhost)}`, {})
    await inAll(['check_virtual_hosts'])
    // The reconciliation of 4.x would start it again.
    const {stderr} = await broker.rabbitmqctl(
      'eval',
      `catch rabbit_vhosts:disable_reconciliation(), [Record] = ets:lookup(rabbit_vhost_sup_sup, <<"down \\"b\\" ä"/utf8>>), ${isOld ? 'supervisor2' : 'supervisor'}:terminate_child(rabbit_vhost_sup_sup, element(4, Record)).`,
    )
    expect(stderr).toBe('')
    await waitForBroker('lose the virtual host', async () => (await check('virtual-hosts')).status === 503)
    await inAll(['check_virtual_hosts'])
    await callApi(broker, 'DELETE', `/vhosts/${encodeURIComponent(vhost)}`)
  })

  it('reports alarms', async () => {
    await broker.rabbitmqctl('set_vm_memory_high_watermark', '0.00000001')
    await waitForBroker('run out of memory', async () => (await check('alarms')).body.alarms?.length === 1)
    for (const argv of [['check_alarms'], ['check_local_alarms']]) await inAll(argv)
    await broker.rabbitmqctl('set_disk_free_limit', '100000GB')
    await waitForBroker('run out of disk', async () => (await check('alarms')).body.alarms?.length === 2)
    for (const argv of [['alarms'], ['check_alarms'], ['check_local_alarms'], ['node_health_check']])
      for (const options of [[], ['--formatter', 'json']])
        await compare({tool, args: [...argv, ...options], normalize: sortJsonKeys, hasStringLists: true})
    await broker.rabbitmqctl('set_vm_memory_high_watermark', '0.5')
    await broker.rabbitmqctl('set_disk_free_limit', '1MB')
    await waitForBroker('recover', async () => (await check('alarms')).status === 200)
    await compare({tool, args: ['check_alarms']})
  })

  it('lists login attempts by source, and resets them', async () => {
    const withoutNumbers = (text: string) => sortJsonKeys(text).replace(/\d+/g, 'N')
    const set =
      'application:set_env(rabbit, return_per_user_metrics, true), application:set_env(rabbit, track_auth_attempt_source, true).'
    await broker.rabbitmqctl('eval', set)
    await callApi({...broker, password: 'wrong'}, 'GET', '/whoami')
    await callApi({...broker, username: 'stranger ä/b "c"'}, 'GET', '/whoami')
    const list = ['list_node_auth_attempt_stats', '--by-source']
    for (const options of [[], ['-s'], ['--formatter', 'json'], ['--formatter', 'csv'], ['--formatter', 'erlang']])
      await compare({args: [...list, ...options], normalize: withoutNumbers})
    await compareOnce(broker, {
      tool,
      args: ['reset_node_auth_attempt_metrics', ...['--formatter', 'json']],
      normalize: sortJsonKeys,
    })
    await callApi({...broker, username: 'stranger'}, 'GET', '/whoami')
    const fetchAttempts = async () => {
      const {body} = await callApi(broker, 'GET', `/auth/attempts/${broker.node}/source`)
      return (body as {username: string}[]).filter(({username}) => username.startsWith('stranger'))
    }
    expect(await fetchAttempts()).toHaveLength(1)
    const reset = ['reset_node_auth_attempt_metrics']
    expect(await runRmqctl(broker, reset, {link: createToolLink(tool)})).toMatchObject({exitCode: 0, stderr: ''})
    expect(await fetchAttempts()).toEqual([])
  })

  it.skipIf(isOld)('reports ports that cannot be reached on an address', async () => {
    const args = ['check_port_connectivity', '--address', '127.0.0.9']
    const differs = {
      reason: 'rabbitmq-diagnostics also tries IPv6 and prints that error',
      stdout: /^(.+\n)?(Will connect to 127\.0\.0\.9:\d+\n(Error connecting to 127\.0\.0\.9:\d+: econnrefused\n)?)+$/,
    }
    await compare({tool, args, differs})
    const {exitCode, stdout} = await runRmqctl(broker, [...args, '-s'], {link: createToolLink(tool)})
    expect(exitCode).toBe(69)
    expect(stdout).toMatch(/^Will connect to 127\.0\.0\.9:/)
  })
})
