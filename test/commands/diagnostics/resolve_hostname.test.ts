import {describe, expect, it} from 'vitest'

import {run, runAs} from '../../helpers/run.ts'

const argv = ['diagnostics', 'resolve_hostname']
const failure = 'Hostname does not resolve (resolution failed with an nxdomain)'

describe('resolve_hostname', () => {
  const outputs = {
    '127.0.0.1': 'Resolving hostname 127.0.0.1 to IPv4 addresses...\n127.0.0.1\n',
    'localhost -q': '127.0.0.1\n',
    '::1 -a IPv6': 'Resolving hostname ::1 to IPv6 addresses...\n::1\n',
    '127.0.0.1 --address-family inet4 --formatter json -n mq@one':
      '{"address_family":"inet4","addresses":["127.0.0.1"],"hostname":"127.0.0.1","node":"mq@one","result":"ok"}\n',
  }
  for (const [options, stdout] of Object.entries(outputs)) {
    it(`resolves ${options} on this machine, without a broker`, async () => {
      expect(await run(...argv, '--offline', ...options.split(' '))).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('reports which machine resolves the name', async () => {
    expect(await run(...argv, '127.0.0.1')).toEqual({
      exitCode: 0,
      stdout: outputs['127.0.0.1'],
      stderr: 'Warning: the management API cannot resolve a host name on a node; this machine resolves it instead.\n',
    })
  })

  it('does not answer for the node of -n', async () => {
    const outcome = await run(...argv, '127.0.0.1', '-n', 'nosuch@one', '--formatter', 'json')
    expect(outcome).toMatchObject({exitCode: 69, stdout: '', stderr: expect.stringMatching(/--offline.*--via/)})
  })

  it('reports a --via that cannot reach the node of -n', async () => {
    const outcome = await run(...argv, '127.0.0.1', '-n', 'mq@one', '--via', 'true', '--formatter', 'yaml')
    expect(outcome).toMatchObject({exitCode: 64, stdout: ''})
  })

  for (const name of ['nosuchhost.invalid', '', 'a b']) {
    it(`exits with 65 for ${JSON.stringify(name)}`, async () => {
      const stderr = `Error:\n${failure}\n`
      expect(await run(...argv, '--offline', '-q', name)).toEqual({exitCode: 65, stdout: '', stderr})
    })
  }

  it('prints the error as a JSON object', async () => {
    expect(await run(...argv, '--offline', '--formatter=json', '-n', 'mq@one', 'nosuchhost.invalid')).toEqual({
      exitCode: 65,
      stdout: '',
      stderr: `{"message":"${failure}","node":"mq@one","result":"error"}\n`,
    })
  })

  it('treats an empty RABBITMQ_NODENAME as unset', async () => {
    const outcome = await runAs('rmqctl', {RABBITMQ_NODENAME: ''}, ...argv, '--offline', '-q', '127.0.0.1')
    expect(outcome).toEqual({exitCode: 0, stdout: '127.0.0.1\n', stderr: ''})
  })

  it('refuses an unknown address family', async () => {
    const {exitCode, stderr} = await run(...argv, 'localhost', '-a', 'IPV4')
    expect(exitCode).toBe(65)
    expect(stderr.split('\n')[0]).toBe(
      'Error: Bad argument: unsupported IP address family IPV4. Valid values are: ipv4, ipv6',
    )
  })
})
