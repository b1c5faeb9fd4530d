import {afterAll, afterEach, beforeAll, beforeEach, describe, expect, it} from 'vitest'

import {runShared} from '../../helpers/process.ts'
import {Servers} from '../../helpers/servers.ts'

// The command opens real connections, so it runs in a separate process.
const argv = ['diagnostics', 'check_port_connectivity']
let node = 'rabbit@127.0.0.1'
let otherNodes: string[] = []
let brokerVersion = '4.3.6'
let listeners: {node: string; port: number}[] = []
let hidesListeners = false
let url = ''
let open = 0
let closedPort = 0

const servers = new Servers()

beforeAll(async () => {
  const port = await servers.http((request, response) => {
    response.setHeader('content-type', 'application/json')
    if (request.url === '/api/health/checks/port-listener/0') {
      const ports = listeners.filter((listener) => listener.node === node).map(({port}) => port)
      response.writeHead(503).end(JSON.stringify({status: 'failed', reason: 'No active listener', ports}))
    } else if (request.url?.startsWith('/api/nodes'))
      response.end(JSON.stringify([node, ...otherNodes].map((name) => ({name, running: true}))))
    else response.end(JSON.stringify({node, rabbitmq_version: brokerVersion, ...(!hidesListeners && {listeners})}))
  })
  url = `http://127.0.0.1:${port}`
  const other = new Servers()
  closedPort = await other.tcp(() => {})
  await other.close()
  open = await servers.tcp(() => {})
})
afterAll(() => servers.close())

const check = (...options: string[]) => runShared([...argv, ...options], {env: {RMQCTL_URL: url}})

const createListener = (port: number, protocol = 'amqp') => ({node, protocol, ip_address: '::', port})
const shown = (port: number) => ({
  interface: '[::]',
  node,
  port,
  protocol: 'amqp',
  purpose: 'AMQP 0-9-1 and AMQP 1.0',
})
const address = ['--address', '127.0.0.1']

describe('check_port_connectivity', () => {
  it('connects to every port of the node', async () => {
    listeners = [createListener(open), {...createListener(closedPort), node: 'rabbit@two'}]
    expect(await check(...address)).toEqual({
      exitCode: 0,
      stdout: [
        `Testing TCP connections to all active listeners on node ${node} using 127.0.0.1 for node IP address ...`,
        `Will connect to 127.0.0.1:${open}`,
        `Successfully connected to ports ${open} on node ${node} (using 127.0.0.1 for target IP address)\n`,
      ].join('\n'),
      stderr: '',
    })
  })

  it('fails if one of the ports cannot be reached', async () => {
    listeners = [createListener(open), createListener(closedPort)]
    expect(await check('-s', ...address)).toEqual({
      exitCode: 69,
      stdout: `Will connect to 127.0.0.1:${open}\nWill connect to 127.0.0.1:${closedPort}\nError connecting to 127.0.0.1:${closedPort}: econnrefused\n`,
      stderr: `Error:\nConnection to ports of the following listeners on node ${node} failed: \nInterface: [::], port: ${closedPort}, protocol: amqp, purpose: AMQP 0-9-1 and AMQP 1.0\n`,
    })
  })

  it('names the closed port for a user who may not see the listeners', async ({onTestFinished}) => {
    listeners = [createListener(open), createListener(closedPort)]
    hidesListeners = true
    onTestFinished(() => {
      hidesListeners = false
    })
    expect(await check('-s', ...address)).toMatchObject({
      exitCode: 69,
      stderr: `Error:\nConnection to ports of the following listeners on node ${node} failed: \nPort: ${closedPort}\n`,
    })
  })

  it('prints only the result as JSON', async () => {
    listeners = [createListener(open)]
    const passed = {listeners: [shown(open)], node, result: 'ok'}
    expect(await check('--formatter=json', ...address)).toEqual({
      exitCode: 0,
      stdout: `${JSON.stringify(passed)}\n`,
      stderr: '',
    })
    listeners = [createListener(closedPort)]
    const failed = {failures: [shown(closedPort)], node, result: 'error'}
    expect(await check('--formatter=json', ...address)).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: `${JSON.stringify(failed)}\n`,
    })
  })

  it('connects to the host in the name of the node, and prints less up to 3.11', async () => {
    for (const [version, how, end, details] of [
      ['3.11.0', '', '.', ''],
      [
        '3.12.0',
        ' using hostname resolution',
        ' (using node hostname resolution)',
        `Will connect to 127.0.0.1:${open}\n`,
      ],
    ] as const) {
      brokerVersion = version
      listeners = [createListener(open)]
      expect(await check()).toEqual({
        exitCode: 0,
        stdout: `Testing TCP connections to all active listeners on node ${node}${how} ...\n${details}Successfully connected to ports ${open} on node ${node}${end}\n`,
        stderr: '',
      })
    }
  })

  it('fails if the host name cannot be resolved', async () => {
    listeners = [createListener(open)]
    const {exitCode, stdout} = await check('-q', '-a', 'nosuchhost.invalid')
    expect(exitCode).toBe(69)
    expect(stdout).toMatch(/Error connecting to nosuchhost\.invalid:\d+: nxdomain\n$/)
  })
})

describe('check_port_connectivity for a container', () => {
  const discardPort = 9
  beforeEach(() => {
    brokerVersion = '4.3.6'
    hidesListeners = false
    listeners = [createListener(open), createListener(closedPort, 'clustering')]
  })
  afterEach(() => {
    node = 'rabbit@127.0.0.1'
    otherNodes = []
  })

  it('warns of a closed inter-node port on a single node, and fails in a cluster', async () => {
    expect(await check()).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining(`Successfully connected to ports ${open} on`),
      stderr: expect.stringContaining(`Warning: cannot connect to ${closedPort} on`),
    })
    otherNodes = ['rabbit@two']
    expect(await check()).toMatchObject({exitCode: 69})
  })

  it.each([
    ['http/prometheus', 0],
    ['http/web-stomp', 69],
  ])('exits for a closed port of %s with %i', async (protocol, exitCode) => {
    listeners.push(createListener(discardPort, protocol))
    expect(await check()).toMatchObject({exitCode})
  })

  it('fails for a closed Prometheus port if the inter-node port is open', async () => {
    listeners = [createListener(open, 'clustering'), createListener(closedPort, 'http/prometheus')]
    expect(await check()).toMatchObject({exitCode: 69})
  })

  it('replaces a host name that does not resolve, but not in a cluster', async () => {
    // The resolver rejects an empty label without asking a name server.
    node = 'rabbit@container..invalid'
    listeners = [createListener(open)]
    expect(await check()).toMatchObject({exitCode: 0, stdout: expect.stringContaining(`to 127.0.0.1:${open}`)})
    otherNodes = ['rabbit@two']
    expect(await check()).toMatchObject({exitCode: 69})
  })

  it('runs inside it with --via', async () => {
    expect((await check('--via', 'echo')).stdout).toBe('rabbitmq-diagnostics check_port_connectivity\n')
    expect(JSON.parse((await check('--via', 'echo', '--json')).stdout)).toMatchObject({result: 'ok'})
  })
})
