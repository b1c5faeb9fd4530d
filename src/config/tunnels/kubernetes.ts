/**
 * Reaches a RabbitMQ cluster in Kubernetes with kubectl. Source:
 * https://www.rabbitmq.com/kubernetes/operator/using-operator, for the names of what the operator creates.
 */

import {createHash} from 'node:crypto'
import type {Credentials} from '../../client/http/auth.ts'
import type {Tunnel} from '../../client/http/options.ts'
import {ConfigError, ToolError, UsageError} from '../../lib/errors.ts'
import {assertTrusted} from '../../lib/file_owners.ts'
import {stripUserinfo} from '../../lib/redact.ts'
import {shellJoin} from '../../lib/shell_quote.ts'
import {formatList} from '../../lib/text.ts'
import {findBrokerContainer, type Pod, readNodeName, toPodName} from '../../model/pods.ts'
import type {Context} from '../../output/context.ts'
import type {Io} from '../../output/io.ts'
import {findSetting, type SettingsLayer, type SourcedValue} from '../layers.ts'
import {findExplicitConfig, locateConfig} from '../profiles.ts'
import {findKubernetesTarget, type KubernetesTarget} from '../target.ts'
import {getPort} from '../urls.ts'
import {PortForward} from './port_forward.ts'
import {ProgramRun, type TunnelProgram} from './program.ts'

const describeKubectl = (source: string, timeout: number | undefined): TunnelProgram => ({
  name: 'kubectl',
  source,
  timeout,
  denied: /\b(forbidden|unauthorized)\b|must be logged in/i,
  misconfigured:
    /(namespaces|secrets|services) ".*" not found|context.* (does not exist|not found)|a service port|x509:/,
})

/** The context is read only once, so that `kubectl config use-context` cannot redirect a running command. */
const currentContexts = new WeakMap<Io, Promise<string | undefined>>()

/**
 * Returns the name of kubectl's current context, or `undefined` if there is none, as in a pod with a service account.
 *
 * @param source the setting to name in errors, such as `--kubernetes`
 * @param timeout in seconds
 * @throws ConfigError (78) if kubectl is not installed
 */
export function readCurrentContext(context: Context, source: string, timeout?: number): Promise<string | undefined> {
  return currentContexts.getOrInsertComputed(context.io.root, async () => {
    const options = {
      args: ['config', 'view', '--output=jsonpath={.current-context}'],
      purpose: 'read its configuration',
    }
    const name = await new ProgramRun(context, describeKubectl(source, timeout), options).waitForOutput()
    return name.trim() || undefined
  })
}

/**
 * Identifies the Kubernetes cluster of a kubectl context, from the kubeconfig alone, as in
 * `https://k8s.example:6443#0f3a9c1e5b7d2468`: the URL of its API server, and a hash of its CA certificate and TLS server
 * name. Either part alone can be the same for two clusters, such as a loopback URL or the CA of a gateway. Source:
 * https://kubernetes.io/docs/reference/config-api/kubeconfig.v1/
 *
 * @param contextName `undefined` for the current context
 * @param source the setting to name in errors, such as `--kubernetes`
 * @param timeout in seconds
 * @throws ConfigError (78) if kubectl is not installed, or does not know the context
 */
export async function readClusterIdentity(
  context: Context,
  contextName: string | undefined,
  source: string,
  timeout?: number,
): Promise<string> {
  const fields = ['server', 'certificate-authority-data', 'tls-server-name'].map(
    (name) => `{.clusters[0].cluster.${name}}`,
  )
  const args = [
    'config',
    'view',
    '--minify',
    '--flatten',
    ...toContextArgs(contextName),
    `--output=jsonpath=${fields.join(' ')}`,
  ]
  const program = {...describeKubectl(source, timeout), misconfigured: /./}
  const output = await new ProgramRun(context, program, {args, purpose: 'read its configuration'}).waitForOutput()
  const [server = '', ...trustSettings] = output.trim().split(' ')
  const hash = createHash('sha256').update(trustSettings.join(' ')).digest('hex')
  return `${stripUserinfo(server)}#${hash.slice(0, 16)}`
}

const toContextArgs = (name: string | undefined) => (name === undefined ? [] : [`--context=${name}`])

/**
 * A RabbitMQ cluster in Kubernetes, which is reached with the user's kubectl. If kubectl fails, the methods throw
 * LoginRefused (77), ConfigError (78), TimedOut (75) or ToolError (69).
 */
export class KubernetesCluster {
  readonly #context: Context
  readonly #target: KubernetesTarget
  readonly #program: TunnelProgram
  /** The `kube_cluster` settings, which name the cluster that `contextName` must point to. */
  readonly #pins: readonly SourcedValue<string>[]
  readonly contextName: string | undefined

  private constructor(
    context: Context,
    target: KubernetesTarget,
    layers: readonly SettingsLayer[],
    contextName: string | undefined,
  ) {
    this.contextName = contextName
    this.#context = context
    this.#target = target
    this.#program = describeKubectl(target.source, findSetting(layers, 'timeout')?.value)
    this.#pins = layers
      .filter(({values}) => (values.kube_context ?? contextName) === contextName)
      .flatMap((layer) => findSetting([layer], 'kube_cluster') ?? [])
  }

  /**
   * Returns the cluster that the `kubernetes` setting names. `layers` must have that setting.
   *
   * @throws ConfigError (78) if kubectl's context leads to another Kubernetes cluster than `kube_cluster` names
   */
  static async resolve(context: Context, layers: readonly SettingsLayer[]): Promise<KubernetesCluster> {
    const target = findKubernetesTarget(layers) as KubernetesTarget
    const {source, layer} = target
    if (layer.file !== undefined) await assertTrusted(layer.file, `${source} is not used`)
    const timeout = findSetting(layers, 'timeout')?.value
    const contextName =
      findSetting(layers, 'kube_context')?.value ?? (await readCurrentContext(context, source, timeout))
    const cluster = new KubernetesCluster(context, target, layers, contextName)
    await cluster.#assertPinnedCluster()
    return cluster
  }

  /** The context may point elsewhere, for example because another kubeconfig file reuses its name. */
  async #assertPinnedCluster(): Promise<void> {
    if (this.#pins.length === 0) return
    const {source, timeout} = this.#program
    const identity = await readClusterIdentity(this.#context, this.contextName, source, timeout)
    const pin = this.#pins.find(({value}) => value !== identity)
    if (pin)
      throw new ConfigError({
        summary: `kubectl's context ${this.contextName} now leads to the cluster ${identity}, but ${pin.source} is ${pin.value}`,
        detail: `check KUBECONFIG. To pin the new cluster, run: ${suggestPin(this.#context, pin.layer, identity)}`,
      })
  }

  /** Creates a tunnel to the Service, on the port of `url`. kubectl chooses a pod each time it is opened. */
  createTunnel(url: URL): Tunnel {
    const {namespace, service} = this.#target
    const label = this.contextName === undefined ? 'kubectl' : `kubectl, context ${this.contextName}`
    const start = async () => {
      // The kubeconfig file may have been replaced by the time that a tunnel is reopened.
      await this.#assertPinnedCluster()
      const run = new ProgramRun(this.#context, this.#program, {
        args: this.#toArgs('port-forward', '--address=127.0.0.1', `service/${service}`, `:${getPort(url)}`),
        purpose: `forward port ${getPort(url)} of the Service ${namespace}/${service}`,
        // kubectl handles SIGINT even if it starts with that signal ignored.
        isDetached: true,
        broken: /error creating (error|forwarding) stream/,
        advice: {pattern: /service port 15672/, text: 'for TLS on port 15671, add --cacert'},
      })
      const pattern = /^Forwarding from 127\.0\.0\.1:(\d+) /m
      const port = Number(pattern.exec(await run.waitForOutput(pattern))?.[1])
      return {run, getPort: () => port}
    }
    return Object.assign(new PortForward(this.#context, label, () => true, start), {isKubernetes: true})
  }

  /** Reads the credentials from the cluster's Secret. A given `username` replaces the one in it. */
  async readCredentials(username: string | undefined): Promise<Credentials> {
    const {namespace, secret, passwordKey} = this.#target
    const label = `the Secret ${namespace}/${secret}`
    const data = (await this.#get<{data?: Record<string, string>}>(label, 'secret', secret)).data ?? {}
    const read = (key: string, advice: string) => {
      if (Object.hasOwn(data, key)) return Buffer.from(`${data[key]}`, 'base64').toString()
      const keys = formatList(Object.keys(data)) || 'none'
      throw new ConfigError({summary: `${label} has no key "${key}" (its keys: ${keys})`, detail: advice})
    }
    const password = read(passwordKey, 'name the key of the password with --kube-secret NAME:KEY.')
    return {username: username ?? read('username', 'add --username.'), password, source: label}
  }

  /**
   * Returns the `kubectl exec` command line for the pod of a node, up to the `--`. Only the pods behind the Service are
   * considered, because a namespace may hold other clusters.
   *
   * @param node the name of a pod, or of the node on it. It may be omitted if the Service has only one pod.
   * @throws UsageError (64) if `node` does not identify a pod
   */
  async findExecCommand(node: string | undefined): Promise<string[]> {
    const label = this.#serviceLabel
    const pods = await this.#listPods()
    if (pods.length === 0) throw new ToolError(`${label} has no pods.`, 'unavailable')
    const podName = node && toPodName(node)
    const [pod, ...others] = pods.filter(({metadata}) => podName === undefined || metadata.name === podName)
    if (!pod || others.length > 0) {
      const names = formatList(pods.map(({metadata}) => metadata.name))
      const problem = node === undefined ? 'select a node with --node' : `${node} is not on any of them`
      throw new UsageError(`${label} has the pods ${names}: ${problem}.`, 'usage', 'Error')
    }
    // Otherwise kubectl uses the pod's default container.
    const container = findBrokerContainer(pod) ? ['--container=rabbitmq'] : []
    return ['kubectl', ...this.#toArgs('exec', '--stdin', pod.metadata.name, ...container, '--')]
  }

  /** Converts `POD` or `rabbit@POD` to the full node name, or returns `node` if the Service has no such pod. */
  async qualifyPodName(node: string): Promise<string> {
    const pod = (await this.#listPods()).find(({metadata}) => metadata.name === toPodName(node))
    return pod ? readNodeName(pod) : node
  }

  get #serviceLabel(): string {
    return `the Service ${this.#target.namespace}/${this.#target.service}`
  }

  async #listPods(): Promise<Pod[]> {
    const label = this.#serviceLabel
    const {spec} = await this.#get<{spec: {selector?: Record<string, string>}}>(label, 'service', this.#target.service)
    const selector = Object.entries(spec.selector ?? {}).map(([key, value]) => `${key}=${value}`)
    if (selector.length === 0) return []
    return (await this.#get<{items: Pod[]}>(`the pods of ${label}`, 'pods', `--selector=${selector.join(',')}`)).items
  }

  async #get<T>(label: string, ...args: string[]): Promise<T> {
    const advice = {pattern: /secrets ".*-default-user" not found/, text: 'for a Helm chart, add --kube-secret'}
    const options = {args: this.#toArgs('get', ...args, '--output=json'), purpose: `read ${label}`, advice}
    const output = await new ProgramRun(this.#context, this.#program, options).waitForOutput()
    try {
      return {...JSON.parse(output)}
    } catch {
      // The parser's message would quote the Secret.
      throw new ToolError(`kubectl did not print JSON for ${label}.`, 'unavailable')
    }
  }

  #toArgs(...args: string[]): string[] {
    return [...toContextArgs(this.contextName), `--namespace=${this.#target.namespace}`, ...args]
  }
}

function suggestPin({env}: Context, {profile, file = '', source}: SettingsLayer, identity: string): string {
  if (profile === undefined) return shellJoin(['export', `${source('kube_cluster')}=${identity}`])
  const configArgs = file === locateConfig(findExplicitConfig({}, env), env) ? [] : ['--config', file]
  return shellJoin(['rmqctl', 'config', 'edit', profile, `kube_cluster=${identity}`, ...configArgs])
}
