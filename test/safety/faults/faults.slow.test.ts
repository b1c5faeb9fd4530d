// @versions 4.2.5

import {once} from 'node:events'
import {readFileSync, rmSync} from 'node:fs'

import {afterAll, afterEach, beforeAll, describe, expect, it, vi} from 'vitest'

import {callApi} from '../../helpers/broker/api.ts'
import {CertificateAuthority} from '../../helpers/certificates.ts'
import {InterceptingProxy} from '../../helpers/intercepting_proxy.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {spawnRmqctl} from '../../helpers/live/tools.ts'
import {scanOutcome} from '../../helpers/secret_scan.ts'
import {type Fault, type FaultExpectation, faults} from './faults.ts'

type Kind = 'read' | 'change'

const authority = new CertificateAuthority()
const certificates = {
  authority,
  good: authority.sign('good', 'IP:127.0.0.1'),
  misnamed: authority.sign('misnamed', 'DNS:other.example'),
  expired: authority.sign('expired', 'IP:127.0.0.1', -1),
}
const user = {name: 'faulty', password: 'hunter2-s3cret'}
const parameter = 'faulty'

let proxy: InterceptingProxy
beforeAll(async () => {
  await callApi(broker, 'PUT', `/users/${user.name}`, {password: user.password, tags: 'administrator'})
})
afterAll(async () => {
  await callApi(broker, 'DELETE', `/users/${user.name}`)
  rmSync(authority.directory, {recursive: true})
})
afterEach(async () => {
  await proxy.close()
  await callApi(broker, 'DELETE', `/global-parameters/${parameter}`)
})

const lines: Record<Kind, string[]> = {
  read: ['-q', 'list_global_parameters'],
  change: ['-q', 'set_global_parameter', parameter, '{"password":"s3cret"}'],
}

/** Runs rmqctl in a separate process, to measure its memory. */
async function run(args: string[], url: string) {
  const env = {
    RMQCTL_URL: url,
    RMQCTL_USERNAME: user.name,
    RMQCTL_PASSWORD: user.password,
    RMQCTL_RETRIES: '1',
    RMQCTL_TRACE_HTTP: '1',
  }
  const child = spawnRmqctl(broker, args, {env})
  const outcome = {stdout: '', stderr: '', megabytes: 0}
  const watch = setInterval(() => {
    outcome.megabytes = Math.max(outcome.megabytes, peak(child.pid))
  }, 20)
  for (const stream of ['stdout', 'stderr'] as const) {
    child[stream].on('data', (text) => {
      outcome[stream] += text
    })
  }
  child.stdin.end()
  const [exitCode] = await once(child, 'close')
  clearInterval(watch)
  return scanOutcome({...outcome, exitCode}, args, env)
}

function peak(pid: number | undefined): number {
  try {
    const [, kilobytes] = /^VmHWM:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? []
    return Number(kilobytes ?? 0) / 1000
  } catch {
    return 0
  }
}

async function testFault({route}: Fault, kind: Kind, promised: FaultExpectation) {
  proxy = new InterceptingProxy(broker.url)
  const endpoint = await route(proxy, certificates)
  const {url, options = []} = typeof endpoint === 'string' ? {url: endpoint} : endpoint
  const {stdout, stderr, exitCode, megabytes} = await run([...lines[kind], ...options], url)
  const [traces, messages] = [/^(GET|PUT) \S+ \S+ \d+ ms$/, /./].map((pattern, i, [trace]) =>
    stderr.split('\n').filter((line) => line !== '' && pattern.test(line) && (i === 0 || !trace?.test(line))),
  ) as [string[], string[]]
  const exists = async () => (await callApi(broker, 'GET', `/global-parameters/${parameter}`)).status === 200
  // The broker may still handle a change after rmqctl has given up.
  if (promised.isApplied) await vi.waitUntil(exists, 10_000).catch(() => {})
  const isDone = await exists()

  expect({exitCode, isDone, traces: traces.length > 0}).toEqual({
    exitCode: promised.exitCode,
    isDone: promised.isApplied ?? false,
    traces: true,
  })
  if (promised.message) {
    expect(messages).toEqual([expect.stringMatching(/^Error: .+[.?]$|^Error: .*Timeout value used: \d+$/)])
    expect(messages[0]).toMatch(promised.message)
    expect(stdout).toBe('')
  } else expect(messages).toEqual([])
  expect([promised.requests ?? 1].flat()).toContain(proxy.requestCount)
  expect(megabytes).toBeLessThan(700)
}

describe('a faulty endpoint', () => {
  for (const fault of faults) {
    for (const kind of ['read', 'change'] as const)
      it(`${fault.fault}: ${kind}`, () => testFault(fault, kind, fault[kind]))
  }
})
