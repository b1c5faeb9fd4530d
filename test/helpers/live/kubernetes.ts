import {execFile} from 'node:child_process'
import {mkdirSync, rmSync, symlinkSync, writeFileSync} from 'node:fs'
import {delimiter, join} from 'node:path'
import {promisify} from 'node:util'

import {installCondaPackages} from '../broker/conda.ts'
import {findFreePorts} from '../broker/ports.ts'
import {CertificateAuthority, readPair} from '../certificates.ts'
import {startDaemon} from './daemon.ts'
import {startKubelet} from './kubelet.ts'
import {type ClusterOptions, createManifests, getPodName} from './rabbitmq_manifests.ts'
import {readDictionary} from './spdy.ts'

const version = '1.34.3'
const nodeName = 'worker'
const adminToken = 'admin-s3cret'

/** A rule of a Role. `apiGroups` defaults to the core group. */
interface Rule {
  resources: string[]
  verbs: string[]
  apiGroups?: string[]
  resourceNames?: string[]
}

/** Returns the directory with etcd, kube-apiserver and kubectl, and downloads them from conda-forge if necessary. */
function locatePrograms(): string {
  const specs = [`kubernetes-server=${version}`, `kubernetes-client=${version}`, 'etcd']
  return join(installCondaPackages(`conda-forge-kubernetes-${version}`, ...specs), 'bin')
}

const toOptions = (values: Record<string, string | number>) =>
  Object.entries(values).map(([name, value]) => `--${name}=${value}`)

/**
 * Starts etcd and kube-apiserver on loopback, with RBAC and one node. The kubelet is a stand-in in this process, so never
 * wait for kubectl synchronously. No controllers run: there are no Endpoints, and nothing replaces a deleted pod.
 */
export async function startKubernetes() {
  const programs = locatePrograms()
  const kubectlPath = join(programs, 'kubectl')
  const ca = new CertificateAuthority()
  const resolve = (name: string) => join(ca.directory, name)
  const serverPair = ca.sign('kubernetes', 'IP:127.0.0.1')
  const [{amqp: apiPort, management: etcdPort, stream: peerPort} = {amqp: 0, management: 0, stream: 0}] =
    await findFreePorts(1)
  const etcdUrl = `http://127.0.0.1:${etcdPort}`
  const env = {
    PATH: [resolve('bin'), process.env.PATH].join(delimiter),
    KUBECONFIG: resolve('kubeconfig'),
    KUBECACHEDIR: resolve('cache'),
  }
  mkdirSync(resolve('bin'))
  symlinkSync(kubectlPath, resolve('bin/kubectl'))
  writeFileSync(resolve('tokens.csv'), `${adminToken},admin,1,system:masters\n`)
  const kubeconfig = {
    clusters: [{name: 'test', cluster: {server: `https://127.0.0.1:${apiPort}`, 'certificate-authority': ca.cert}}],
    users: [{name: 'admin', user: {token: adminToken}}],
    contexts: [{name: 'admin', context: {cluster: 'test', user: 'admin'}}],
    'current-context': 'admin',
  }
  writeFileSync(env.KUBECONFIG, JSON.stringify({apiVersion: 'v1', kind: 'Config', ...kubeconfig}), {mode: 0o600})
  const kubelet = await startKubelet(readPair(serverPair), readDictionary(kubectlPath))
  const running: Array<{stop(): Promise<void>}> = [kubelet]

  /**
   * Runs kubectl in the context `admin`, even if that is no longer the current one, and returns its stdout.
   *
   * @throws Error with its stderr, if it fails
   */
  async function kubectl(...args: string[]): Promise<string> {
    const run = promisify(execFile)(kubectlPath, ['--context=admin', ...args], {env})
    run.child.stdin?.end()
    return (await run).stdout
  }

  const succeeds = (...args: string[]) =>
    kubectl(...args).then(
      () => true,
      () => false,
    )

  let manifestCount = 0
  async function apply(...items: object[]) {
    const file = resolve(`manifest-${++manifestCount}.json`)
    writeFileSync(file, JSON.stringify({apiVersion: 'v1', kind: 'List', items}))
    await kubectl('apply', '--server-side', '--validate=false', '--filename', file)
  }

  async function setPodStatus(namespace: string, pod: string, phase: string) {
    const ready = phase === 'Running'
    const name = await kubectl('get', 'pod', pod, '-n', namespace, '-o', 'jsonpath={.spec.containers[0].name}')
    const containerStatuses = [{name, ready, state: ready ? {running: {}} : {waiting: {}}}]
    const status = {phase, conditions: [{type: 'Ready', status: ready ? 'True' : 'False'}], containerStatuses}
    await kubectl('patch', 'pod', pod, '-n', namespace, '--subresource=status', '--patch', JSON.stringify({status}))
  }

  async function startControlPlane() {
    const etcdOptions = toOptions({
      'data-dir': resolve('etcd'),
      'listen-client-urls': etcdUrl,
      'advertise-client-urls': etcdUrl,
      'listen-peer-urls': `http://127.0.0.1:${peerPort}`,
    })
    const isServing = (log: string) => log.includes('ready to serve client requests')
    running.push(await startDaemon([join(programs, 'etcd'), ...etcdOptions], resolve('etcd.log'), isServing))
    const apiOptions = toOptions({
      'etcd-servers': etcdUrl,
      'bind-address': '127.0.0.1',
      'advertise-address': '127.0.0.1',
      'secure-port': apiPort,
      'endpoint-reconciler-type': 'none',
      'tls-cert-file': serverPair.cert,
      'tls-private-key-file': serverPair.key,
      'client-ca-file': ca.cert,
      'token-auth-file': resolve('tokens.csv'),
      'authorization-mode': 'RBAC',
      'service-account-issuer': 'https://localhost',
      'service-account-key-file': serverPair.cert,
      'service-account-signing-key-file': serverPair.key,
      'service-cluster-ip-range': '192.0.2.0/24',
      'disable-admission-plugins': 'ServiceAccount',
    })
    const isReady = async (log: string) => log.includes('Serving securely') && succeeds('get', '--raw', '/readyz')
    running.push(await startDaemon([join(programs, 'kube-apiserver'), ...apiOptions], resolve('api.log'), isReady))
    const status = {
      addresses: [{type: 'InternalIP', address: '127.0.0.1'}],
      daemonEndpoints: {kubeletEndpoint: {Port: kubelet.port}},
    }
    await apply({apiVersion: 'v1', kind: 'Node', metadata: {name: nodeName}})
    await kubectl('patch', 'node', nodeName, '--subresource=status', '--patch', JSON.stringify({status}))
  }

  async function stop(): Promise<void> {
    await Promise.all(running.map((server) => server.stop()))
    rmSync(ca.directory, {recursive: true})
  }

  try {
    await startControlPlane()
  } catch (error) {
    await stop()
    throw error
  }
  return {
    /** Selects the real kubectl and a kubeconfig whose current context is `admin`. */
    env,
    kubectl,
    /** Creates the objects of a cluster, with running and ready pods. Call it again to restore stopped or deleted pods. */
    async addRabbitmqCluster(cluster: ClusterOptions) {
      await apply(...createManifests(cluster, nodeName))
      for (const [index, options] of cluster.pods.entries()) {
        const pod = getPodName(cluster, index)
        kubelet.startPod(`${cluster.namespace}/${pod}`, options)
        await setPodStatus(cluster.namespace, pod, 'Running')
      }
    },
    /** Adds a context whose user, of the same name, has only these permissions, and only in the context's namespace. */
    async addContext(name: string, namespace: string, rules: Rule[]) {
      const apiVersion = 'rbac.authorization.k8s.io/v1'
      const metadata = {namespace, name}
      await apply(
        {apiVersion: 'v1', kind: 'Namespace', metadata: {name: namespace}},
        {apiVersion, kind: 'Role', metadata, rules: rules.map((rule) => ({apiGroups: [''], ...rule}))},
        {apiVersion, kind: 'RoleBinding', metadata, roleRef: {kind: 'Role', name}, subjects: [{kind: 'User', name}]},
      )
      const {cert, key} = ca.sign(name, 'DNS:localhost')
      await kubectl('config', 'set-credentials', name, ...toOptions({'client-certificate': cert, 'client-key': key}))
      await kubectl('config', 'set-context', name, ...toOptions({cluster: 'test', user: name, namespace}))
    },
    /** Makes a pod Pending and not ready, and ends its connections and commands. */
    async stopPod(namespace: string, pod: string) {
      await setPodStatus(namespace, pod, 'Pending')
      kubelet.stopPod(`${namespace}/${pod}`)
    },
    async deletePod(namespace: string, pod: string) {
      await kubectl('delete', 'pod', pod, '-n', namespace, '--force', '--grace-period=0')
      kubelet.stopPod(`${namespace}/${pod}`)
    },
    /** Each `kubectl exec` so far. */
    execs: kubelet.execs,
    /** Counts the `kubectl port-forward` sessions opened so far. */
    countPortForwards: kubelet.countPortForwards,
    /** Ends all port-forward and exec sessions. */
    dropConnections: kubelet.dropConnections,
    stop,
  }
}
