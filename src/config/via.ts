import {ConfigError, UsageError} from '../lib/errors.ts'
import {assertTrusted} from '../lib/file_owners.ts'
import {mayNamePod} from '../model/pods.ts'
import type {Context} from '../output/context.ts'
import {type ConnectionFlags, findSetting, type SettingsLayer, type SourcedValue} from './layers.ts'
import {localVia} from './local_via.ts'
import {qualifyNodeName, resolveNodeNameWithUrl} from './node_name.ts'
import {readLayers} from './sources.ts'
import {findKubernetesTarget, hasAddress} from './target.ts'
import {
  hasNodePlaceholder,
  type NodePlaceholders,
  parseTemplate,
  toPlaceholders,
  type ViaTemplate,
} from './via_template.ts'

export interface ViaSettings {
  /** The command line that runs a CLI tool on the node. It is empty for `via = "local"`. */
  template: ViaTemplate
  isLocal: boolean
  placeholders: Partial<NodePlaceholders>
  /** The flag, environment variable or profile key that supplied the template. */
  source: string
  allowsSecretsInArgv: boolean
  forwardedFlags: {node?: string | undefined; vhost?: string | undefined; timeout?: number | undefined}
}

/**
 * Resolves how to run the CLI tools on the node. Returns `undefined` if no `via` applies to the broker.
 *
 * @param kinds `explicit` accepts only a configured `via`. With `any`, Kubernetes defaults to `kubectl exec`.
 * @throws UsageError (64) or ConfigError (78) if the template or the node name is unusable
 */
export async function resolveViaSettings(
  flags: ConnectionFlags,
  context: Context,
  kinds: 'explicit' | 'any' = 'any',
): Promise<ViaSettings | undefined> {
  const layers = await readLayers(flags, context)
  const via = findSetting(layers, 'via')
  const kubernetes = findKubernetesTarget(layers)
  const node = findSetting(layers, 'node')
  // A template may run the tool on any pod, so the tool needs the full name of the node.
  if (via && kubernetes && node && mayNamePod(node.value))
    node.value = await (await resolveKubernetesCluster(context, layers)).qualifyPodName(node.value)
  const common = {
    isLocal: via?.value === localVia,
    allowsSecretsInArgv: findSetting(layers, 'via_secrets_in_argv')?.value ?? false,
    forwardedFlags: {
      node: node?.value,
      vhost: findSetting(layers, 'vhost')?.value,
      timeout: findSetting(layers, 'timeout')?.value,
    },
  }
  // A template that runs kubectl follows KUBECONFIG too.
  if (via && kubernetes && findSetting(layers, 'kube_cluster')) await resolveKubernetesCluster(context, layers)
  if (via)
    return {
      ...common,
      ...(await resolveTemplate(
        via,
        node,
        layers.some((layer) => hasAddress(layer) || layer.values.ssh !== undefined),
      )),
    }
  if (kubernetes && kinds === 'any') {
    const cluster = await resolveKubernetesCluster(context, layers)
    const name = node && resolveNodeNameWithUrl(node.value)
    const template = await cluster.findExecCommand(name)
    // The tool on a pod defaults to the node of that pod.
    if (name === undefined || mayNamePod(name)) common.forwardedFlags.node = undefined
    return {...common, template, placeholders: {}, source: kubernetes.source}
  }
  const ignored = layers.find(({ignoredKeys}) => ignoredKeys?.includes('via'))?.source('via')
  const selector = (kubernetes ?? findSetting(layers, 'url') ?? findSetting(layers, 'ssh'))?.source ?? '--profile'
  if (ignored) context.io.warnOnce(`Note: ${ignored} is ignored, because ${selector} selects the cluster.`)
  return undefined
}

const resolveKubernetesCluster = async (context: Context, layers: readonly SettingsLayer[]) =>
  (await import('./tunnels/kubernetes.ts')).KubernetesCluster.resolve(context, layers)

async function resolveTemplate(via: SourcedValue<string>, node: SourcedValue<string> | undefined, hasUrl: boolean) {
  const template = via.value === localVia ? [] : parseTemplate(via)
  if (via.layer.file !== undefined) await assertTrusted(via.layer.file, `${via.source} is not run`)
  if (!node && hasNodePlaceholder(template))
    throw new UsageError(`${via.source} requires a node name: specify it with --node.`, 'usage', 'Error')
  // Combined with a URL, a name without a host does not refer to this machine.
  if (node && hasNodePlaceholder(template) && hasUrl && !resolveNodeNameWithUrl(node.value)?.includes('@'))
    throw createViaError(
      node.layer,
      `${via.source} needs the host of the node, which ${node.source} does not name: use --node name@host.`,
    )
  return {template, placeholders: node ? resolvePlaceholders(node) : {}, source: via.source}
}

const resolvePlaceholders = ({value, source, layer}: SourcedValue<string>): NodePlaceholders =>
  toPlaceholders(value.includes('@') ? value : qualifyNodeName(value), (part) =>
    createViaError(layer, `${source} has a ${part} that --via cannot use.`),
  )

const createViaError = (layer: SettingsLayer, message: string) =>
  layer.kind === 'flags' ? new UsageError(message, 'usage', 'Error') : new ConfigError(message)
