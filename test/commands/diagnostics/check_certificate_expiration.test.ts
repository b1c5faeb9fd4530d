import {describe, expect, it} from 'vitest'

import {testHealthCheck, testMissingCheck, testOtherNode} from '../../helpers/base_commands.ts'
import {management, mockOverview} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const argv = ['diagnostics', 'check_certificate_expiration']
const get = (period = '4/weeks') => management().get(`/api/health/checks/certificate-expiration/${period}`)
const listener = {
  node: 'rabbit@one',
  protocol: 'amqp/ssl',
  port: 5671,
  certfile: '/etc/cert.pem',
  cacertfile: '/etc/ca.pem',
}
const expired = {
  ...listener,
  interface: '::',
  certfile_expires_on: ['2026-01-02 9:05:00'],
  cacertfile_expires_on: ['2027-01-02 19:05:00', 'Certificate is not yet valid'],
}
const message =
  '%{cacertfile: "/etc/ca.pem", cacertfile_expires_on: ["2027-01-02 19:05:00", "Certificate is not yet valid"], certfile: "/etc/cert.pem", certfile_expires_on: ["2026-01-02 09:05:00"], interface: "[::]", node: :rabbit@one, port: 5671, protocol: :"amqp/ssl", purpose: "AMQP 0-9-1 and AMQP 1.0 over TLS"}'

describe('check_certificate_expiration', () => {
  it('omits the files if the API does not name them, as from 4.3.7 on', async () => {
    mockOverview('4.3.7')
    get().reply(503, {
      status: 'failed',
      reason: 'Certificates expiring',
      expired: [{...expired, certfile: undefined, cacertfile: undefined}],
    })
    const {exitCode, stderr} = await run('-q', ...argv)
    expect({exitCode, stderr}).toEqual({exitCode: 69, stderr: `${message.replace(/\w*certfile: "[^"]+", /g, '')}\n`})
  })

  testHealthCheck({
    argv,
    banner: 'Checking certificate expiration for all certificates on node rabbit@one ...',
    passes: {
      arrange: () => get().reply(200, {status: 'ok'}),
      message: 'No certificates are expiring within 4 weeks.',
      silentOutput: 'No certificates are expiring within 4 weeks.',
    },
    fails: {
      arrange: () => get().reply(503, {status: 'failed', reason: 'Certificates expiring', expired: [expired]}),
      message,
      silentOutput: message,
      json: {
        expired: [
          {
            cacertfile: '/etc/ca.pem',
            cacertfile_expires_on: ['2027-01-02 19:05:00', 'Certificate is not yet valid'],
            certfile: '/etc/cert.pem',
            certfile_expires_on: ['2026-01-02 09:05:00'],
            interface: '[::]',
            node: 'rabbit@one',
            port: 5671,
            protocol: 'amqp/ssl',
            purpose: 'AMQP 0-9-1 and AMQP 1.0 over TLS',
          },
        ],
        result: 'error',
      },
    },
  })
  testOtherNode(argv, 'the certificates that expire')
  testMissingCheck(argv, get, 'health checks in its management API', '3.8.10')

  it('sends the period in its unit, and prints the unit in the singular', async () => {
    mockOverview('4.0.5')
    get('1/Months').reply(200, {status: 'ok'})
    expect(await run(...argv, '--within', '1', '--unit', 'Months')).toEqual({
      exitCode: 0,
      stdout: 'Checking certificate expiration on node rabbit@one ...\nNo certificates are expiring within 1 Month.\n',
      stderr: '',
    })
  })

  it('refuses an unknown unit', async () => {
    const {exitCode, stderr} = await run(...argv, '--unit', 'hours')
    expect(exitCode).toBe(64)
    expect(stderr).toMatch(/^Error: "unit 'hours' is not supported. Please use one of: days, weeks, months, years"\n/)
  })

  for (const [error, shown, json] of [
    ['no PEM entry', '[error: "no PEM entry"]', '{"error":"no PEM entry"}'],
    ['enoent', '[error: :enoent]', '{"error":"enoent"}'],
  ] as const) {
    for (const ends of [{error}, [{error}]]) {
      it(`names a file that is not a certificate: ${JSON.stringify(ends)}`, async () => {
        const invalidCertificate = {...expired, certfile_expires_on: ends, cacertfile_expires_on: []}
        const mockResponse = () =>
          get().reply(503, {
            status: 'failed',
            reason: 'Certificates expiring',
            expired: [invalidCertificate, invalidCertificate],
          })
        mockOverview()
        mockResponse()
        const outcome = await run(...argv, '-q')
        expect(outcome.exitCode).toBe(69)
        const [one, other, ...rest] = outcome.stderr.split('\n')
        expect(one).toContain(`, cacertfile_expires_on: [], certfile: "/etc/cert.pem", certfile_expires_on: ${shown}, `)
        expect([other, ...rest]).toEqual([one, ''])
        mockOverview()
        mockResponse()
        expect((await run(...argv, '--formatter', 'json')).stderr).toContain(`"certfile_expires_on":${json},`)
      })
    }
  }
})
