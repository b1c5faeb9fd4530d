// @versions 3.13.7 4.2.5

import {mkdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'

import {afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {parse} from 'yaml'

import {posixJoin} from '../../src/lib/shell_quote.ts'
import {toPodName} from '../../src/model/pods.ts'
import {callApi} from '../helpers/broker/api.ts'
import type {StartedBroker} from '../helpers/broker/index.ts'
import {CertificateAuthority} from '../helpers/certificates.ts'
import {startNode} from '../helpers/live/dedicated_brokers.ts'
import {startKubernetes} from '../helpers/live/kubernetes.ts'
import {polling, Workstation} from '../helpers/live/routes.ts'
import {readSection} from '../helpers/pages.ts'
import {findUnusedPort} from '../helpers/servers.ts'

const ca = new CertificateAuthority()
const secret = {username: 'default_user_x1', password: 's3cret-ü'}
const target = ['--kubernetes', 'prod/mq']
let broker: StartedBroker
let kubernetes: Awaited<ReturnType<typeof startKubernetes>>
let user: Workstation
let addMainCluster: () => Promise<void>

/** Returns the variables of a pod whose CLI tools are a shell script. */
function installTools(name: string, script: (tool: string) => string, path = process.env.PATH) {
  const directory = join(ca.directory, name)
  mkdirSync(directory)
  for (const tool of ['rabbitmqctl', 'rabbitmq-diagnostics'])
    writeFileSync(join(directory, tool), `#!/bin/sh\n${script(tool)}\n`, {mode: 0o755})
  return {PATH: `${directory}:${path}`}
}

beforeAll(async () => {
  const {cert, key} = ca.sign('broker', 'DNS:secure.prod.svc,DNS:qualified.prod.svc.cluster.local')
  const tlsPort = await findUnusedPort()
  const settings = {ip: '127.0.0.1', port: tlsPort, certfile: cert, keyfile: key}
  broker = await startNode({config: Object.entries(settings).map(([key, value]) => `management.ssl.${key} = ${value}`)})
  for (const name of [secret.username, 'user', 'admin'])
    await callApi(broker, 'PUT', `/users/${name}`, {password: secret.password, tags: 'administrator'})
  kubernetes = await startKubernetes()

  const ports = {15672: broker.managementPort}
  const {prefix, bin} = broker.tools
  const realTools = installTools(
    'real',
    (tool) => `exec ${posixJoin([...prefix, join(bin, tool)])} "$@"`,
    broker.tools.env.PATH,
  )
  const echoingTools = installTools('echoing', () => 'echo "$@"; exit 3')
  const add = (
    name: string,
    options: Omit<Parameters<typeof kubernetes.addRabbitmqCluster>[0], 'namespace' | 'name'>,
  ) => kubernetes.addRabbitmqCluster({namespace: 'prod', name, ...options})
  addMainCluster = () => add('mq', {secret, pods: [{ports, env: {...broker.tools.env, ...realTools}}]})
  await addMainCluster()
  await add('trio', {secret, pods: [0, 1, 2].map(() => ({ports, env: echoingTools}))})
  await add('secure', {secret, pods: [{ports: {15671: tlsPort}}]})
  await add('qualified', {secret, pods: [{ports: {15671: tlsPort}}]})
  // As in the CloudPirates chart. The pod must have the name of the real node's host.
  await add('mq-rabbitmq', {
    secret: {...secret, name: 'mq-rabbitmq', usernameKey: null},
    portNames: {15672: 'mgmt'},
    pods: [
      {name: toPodName(broker.node), ports, env: {...broker.tools.env, ...realTools}},
      {name: 'mq-rabbitmq-1', ports, env: echoingTools},
    ],
  })
  await add('stopped', {secret, pods: [{ports: {15672: await findUnusedPort()}}]})
  await add('helm', {
    service: 'helm-rabbitmq',
    secret: {...secret, name: 'helm-rabbitmq', usernameKey: null, passwordKey: 'rabbitmq-password'},
    pods: [{name: 'helm-rabbitmq-0', ports}],
  })
  const read = {resources: ['services', 'pods'], verbs: ['get', 'list']}
  const forward = {resources: ['pods/portforward'], verbs: ['get', 'create']}
  const readSecret = {resources: ['secrets'], resourceNames: ['mq-default-user'], verbs: ['get']}
  await kubernetes.addContext('operator', 'prod', [read, forward, readSecret])
  await kubernetes.addContext('no-secret', 'prod', [read, forward])
  await kubernetes.addContext('no-forward', 'prod', [read, readSecret])
})
afterAll(() => rmSync(ca.directory, {recursive: true}))
afterAll(() => Promise.all([broker?.stop(), kubernetes?.stop()]))
beforeEach(() => {
  user = new Workstation(broker, kubernetes.env)
})

const whoami = async (args: string[], env: Record<string, string> = {}) => {
  const {stdout, stderr} = await user.run([...args, 'whoami', '--formatter', 'json'], {env})
  return stdout === '' ? stderr : JSON.parse(stdout)
}

async function useContext(name: string) {
  onTestFinished(async () => void (await kubernetes.kubectl('config', 'use-context', 'admin')))
  await kubernetes.kubectl('config', 'use-context', name)
}

describe('--kubernetes', () => {
  it('runs the main job with nothing else set', async () => {
    await user.runMainJob(target)
    expect(await whoami(target)).toMatchObject({
      url: 'http://mq.prod.svc:15672',
      tunnel: 'kubectl, context admin',
      user: secret.username,
      credentials: 'the Secret prod/mq-default-user',
    })
  })

  it('works under the name rabbitmqctl, with the least privileges', async () => {
    await user.runMainJob([], {isLinked: true, env: {RMQCTL_KUBERNETES: 'prod/mq', RMQCTL_KUBE_CONTEXT: 'operator'}})
  })

  it('refuses a profile if KUBECONFIG has another cluster under the name of its context', async () => {
    await user.run(['config', 'add', 'default', ...target])
    const original = readFileSync(kubernetes.env.KUBECONFIG, 'utf8')
    const env = {KUBECONFIG: join(ca.directory, 'kubeconfig')}
    writeFileSync(env.KUBECONFIG, original)
    expect(await user.run(['list_vhosts'], {env})).toMatchObject({exitCode: 0})
    writeFileSync(env.KUBECONFIG, original.replaceAll('https://127.0.0.1', 'https://localhost'))
    expect(await user.run(['delete_vhost', 'orders'], {env})).toMatchObject({
      exitCode: 78,
      stderr: expect.stringMatching(/rmqctl config edit default '?kube_cluster=https:\/\/localhost:\d+#/),
    })
  })

  it('needs only the Role of the guide', async () => {
    const [, role = ''] = /^```yaml\n(.*?)^```/ms.exec(readSection('docs/guides/containers.md', 'Kubernetes')) ?? []
    await kubernetes.addContext('guide', 'prod', parse(role).rules)
    for (const command of [['list_vhosts'], ['eval', '1.']])
      expect(await user.run([...target, '--kube-context', 'guide', ...command])).toMatchObject({exitCode: 0})
  })

  it('forwards once for a batch', async () => {
    const before = kubernetes.countPortForwards()
    const stdin = 'add_vhost one\nlist_vhosts\ndoctor\ndelete_vhost one'
    expect(await user.run([...target, 'batch', '-'], {stdin})).toMatchObject({exitCode: 0})
    expect(kubernetes.countPortForwards() - before).toBe(1)
  })

  it('uses other credentials without reading the Secret', async () => {
    const env = {RMQCTL_USERNAME: 'user', RMQCTL_PASSWORD: secret.password}
    expect(await whoami([...target, '--kube-context', 'no-secret'], env)).toMatchObject({user: 'user'})
  })

  it('takes the Service, the Secret and its key of a Helm chart', async () => {
    const args = ['--kubernetes', 'prod/helm', '--kube-service', 'helm-rabbitmq', '--kube-secret']
    expect(await whoami([...args, 'helm-rabbitmq'])).toContain('has no key "password" (its keys: rabbitmq-password)')
    expect(await whoami([...args, 'helm-rabbitmq:rabbitmq-password'])).toContain('add --username')
    expect(await whoami([...args, 'helm-rabbitmq:rabbitmq-password', '--username', 'user'])).toMatchObject({
      user: 'user',
    })
  })

  it.each([[['status']], [['await_startup']], [['eval', 'node().']], [['--via-always', 'status']]])(
    'selects the node on a pod of a Helm chart for %j',
    async (command) => {
      const args = ['--kubernetes', 'prod/mq-rabbitmq', '--kube-secret', 'mq-rabbitmq', '--username', 'admin']
      const {exitCode, stdout} = await user.run([...args, '-n', toPodName(broker.node), ...command])
      expect(exitCode).toBe(0)
      if (command[0] !== 'await_startup') expect(stdout).toContain(broker.node)
    },
  )

  it('accepts a certificate for the Service in cluster.local, also in doctor', async () => {
    const args = ['--kubernetes', 'prod/qualified', '--cacert', ca.cert]
    expect(await whoami(args)).toMatchObject({url: 'https://qualified.prod.svc:15671'})
    expect(await user.run([...args, 'doctor'])).toMatchObject({exitCode: 0})
  })

  it('uses TLS with --cacert, and verifies the name of the Service', async () => {
    const args = ['--kubernetes', 'prod/secure']
    expect(await whoami(args)).toMatch(/does not have a service port 15672.*--cacert/)
    expect(await whoami([...args, '--cacert', ca.cert])).toMatchObject({url: 'https://secure.prod.svc:15671'})
    expect(await whoami([...args, '--cacert', ca.cert, '--tls-server-name', 'mq.example'])).toContain(
      'is not for mq.example',
    )
  })

  it.each([
    [
      ['prod/mq', '--kube-context', 'no-secret'],
      77,
      /read the Secret prod\/mq-default-user: .*is forbidden: User "no-secret"/,
    ],
    [
      ['prod/mq', '--kube-context', 'no-forward'],
      77,
      /forward port 15672 of the Service prod\/mq: .*pods\/portforward/,
    ],
    [['prod/mq', '--kube-context', 'missing'], 78, /context.*missing/],
    [['prod/missing'], 78, /secrets "missing-default-user" not found/],
    [['missing/mq'], 78, /not found/],
    [['prod/mq', '--kube-service', 'missing'], 78, /services "missing" not found/],
    [['prod/stopped'], 69, /refused/i],
  ])('reports the reason of kubectl for %j, and uses no other broker', async (args, exitCode, reason) => {
    const outcome = await user.run(['--kubernetes', ...args, 'set_cluster_name', 'wrong'], {
      env: {RMQCTL_URL: broker.url},
    })
    expect(outcome).toMatchObject({exitCode, stderr: expect.stringMatching(/^Error: [^\n]*\n$/)})
    expect(outcome.stderr).toMatch(reason)
    expect(outcome.stderr).not.toContain('may have')
    expect((await callApi(broker, 'GET', '/cluster-name')).body.name).not.toBe('wrong')
  })

  it('keeps top running, in its context, when the tunnel drops and the pod is replaced', async () => {
    await user.expectTopToSurvive(target, async () => {
      await useContext('no-forward')
      const before = kubernetes.countPortForwards()
      kubernetes.dropConnections()
      await expect.poll(kubernetes.countPortForwards, polling).toBeGreaterThan(before)
      await kubernetes.deletePod('prod', 'mq-server-0')
      await addMainCluster()
    })
  })

  it.each(['SIGINT', 'SIGTERM', 'SIGKILL'] as const)('ends kubectl after %s', async (signal) => {
    const {child, output, outcome} = user.start([...target, 'list_users', '--watch', '1'])
    await expect.poll(() => output.stdout, polling).toContain('guest')
    expect(user.listProcesses().length).toBeGreaterThan(1)
    child.kill(signal)
    await outcome
    await user.waitUntilNoProcessIsLeft()
  })
})

describe('a profile with kubernetes', () => {
  it('pins the current context, and is tested on a terminal', async () => {
    const terminal = await user.openTerminal(['config', 'add', 'prod', ...target])
    expect(await terminal.waitFor(/code \d+/)).toMatch(
      /Connected to prod .* as "default_user_x1" \(administrator\)\.\ncode 0/,
    )
    expect(readFileSync(user.configFile, 'utf8')).toContain('kube_context = "admin"')
    await useContext('no-secret')
    expect(await whoami(['--profile', 'prod'])).toMatchObject({tunnel: 'kubectl, context admin'})
    expect(await whoami(target)).toContain('forbidden')
  })
})

describe('node commands with --kubernetes', () => {
  it('run with kubectl exec on the only pod, with standard input', async () => {
    const evaluation = await user.run([...target, 'eval', 'node().'])
    expect(evaluation).toMatchObject({exitCode: 0, stdout: expect.stringContaining(broker.node)})
    expect(await user.run([...target, '--via-always', 'add_user', 'by-exec', 'hunter2'])).toMatchObject({exitCode: 0})
    expect(kubernetes.execs.at(-1)).toMatchObject({container: 'rabbitmq', argv: ['rabbitmqctl', 'add_user', 'by-exec']})
    expect(await whoami([...target, '--username', 'by-exec', '--password', 'hunter2'])).toContain('has no tag')
  })

  it.each([
    ['trio-server-1', ''],
    ['rabbit@trio-server-1', ''],
    ['rabbit@trio-server-1.trio-nodes.prod', ' --node rabbit@trio-server-1.trio-nodes.prod'],
  ])('run on the pod of -n %s, and pass on its exit code', async (node, option) => {
    expect(await user.run(['--kubernetes', 'prod/trio', '-n', node, 'stop_app'])).toMatchObject({
      exitCode: 3,
      stdout: `stop_app${option}\n`,
    })
    expect(kubernetes.execs.at(-1)?.pod).toContain('trio-server-1')
  })

  it.each([
    [[], 'select a node with --node'],
    [['-n', 'rabbit@mq-server-0.mq-nodes.prod'], 'is not on any of them'],
  ])('do not guess a pod for %j', async (args, message) => {
    const before = kubernetes.execs.length
    const {exitCode, stderr} = await user.run(['--kubernetes', 'prod/trio', ...args, 'reset'])
    expect({exitCode, stderr}).toEqual({exitCode: 64, stderr: expect.stringContaining(message)})
    expect(kubernetes.execs).toHaveLength(before)
  })

  it('take over only what the API cannot do', async () => {
    const before = kubernetes.execs.length
    expect(await user.run([...target, 'status'])).toMatchObject({exitCode: 0})
    expect(await user.run(['--kubernetes', 'prod/stopped', 'list_users'])).toMatchObject({exitCode: 69})
    expect(kubernetes.execs).toHaveLength(before)
    expect(await user.run([...target, 'diagnostics', 'erlang_version', '--offline'])).toMatchObject({exitCode: 0})
    expect(kubernetes.execs).toHaveLength(before + 1)
  })

  it.each([[['-n', 'rabbit@trio-server-2.trio-nodes.prod']], [['--kubernetes', 'prod/trio', '-n', 'trio-server-2']]])(
    'find the pod of %j with {short_host} in --via',
    async (args) => {
      const via = ['--via', 'kubectl exec -i -n prod {short_host} --']
      const {stdout} = await user.run([...via, ...args, 'stop_app'])
      expect(stdout).toBe('stop_app --node rabbit@trio-server-2.trio-nodes.prod\n')
      expect(kubernetes.execs.at(-1)?.pod).toContain('trio-server-2')
    },
  )
})
