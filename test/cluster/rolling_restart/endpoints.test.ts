// @versions 4.2.5

import {afterAll, afterEach, beforeAll, describe, expect, inject, it, onTestFinished} from 'vitest'

import {RestartFixture} from '../../helpers/live/restart_fixture.ts'
import {ReverseProxies} from '../../helpers/reverse_proxies.ts'

describe('rolling_restart through one URL', {timeout: 900_000}, () => {
  let fixture: RestartFixture

  beforeAll(async () => {
    fixture = await RestartFixture.start(inject('version'))
    await fixture.startLoad('quorum', 'stream')
  })
  afterEach(() => fixture.control.reset())
  afterAll(() => fixture?.close())

  const withDrains = (...hosts: string[]) => hosts.flatMap((host) => [`drain ${host}`, `restart ${host}`])

  async function expectSuccess(options: Parameters<RestartFixture['run']>[1]): Promise<string> {
    const {exitCode, stdout, stderr} = await fixture.run([], options)
    expect(exitCode, stdout + stderr).toBe(0)
    expect(await fixture.listJournals()).toEqual([])
    return stdout + stderr
  }

  it('works behind HAProxy, which sends each request to another node', async () => {
    const proxies = new ReverseProxies()
    onTestFinished(() => proxies.close())
    const servers = fixture.nodes.map(({managementPort}, i) => `server mq${i + 1} 127.0.0.1:${managementPort} check`)
    const url = await proxies.start('haproxy', ['balance roundrobin', ...servers].join('\n'))
    await expectSuccess({url, hasVia: true})
    const hosts = fixture.listCalls().flatMap((call) => /^restart (.*)/.exec(call)?.[1] ?? [])
    expect(fixture.listCalls()).toEqual(withDrains(...hosts))
    expect(hosts.sort()).toEqual(['mq1', 'mq2', 'mq3'])
  })

  it('restarts the node of the URL last, and logs plain lines', async () => {
    const output = await expectSuccess({url: fixture.nodes[0].url})
    expect(fixture.listCalls()).toEqual(['restart mq2', 'restart mq3', 'restart mq1'])
    expect(output).not.toMatch(/[^\P{Cc}\n\t]/u)
  })

  it('drains that node too, although this closes its management port', async () => {
    await expectSuccess({url: fixture.nodes[1].url, hasVia: true})
    expect(fixture.listCalls()).toEqual(withDrains('mq1', 'mq3', 'mq2'))
  })

  it('has lost no confirmed message', () => fixture.expectNoLoss())
})
