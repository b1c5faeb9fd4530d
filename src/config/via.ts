import {ConfigError, UsageError} from '../lib/errors.js'
import {assertTrusted} from '../lib/file_owners.js'
import type {Context} from '../output/context.js'
import {type ConnectionFlags, findSetting, type SettingsLayer, type SourcedValue} from './layers.js'
import {qualifyNodeName, resolveNodeNameWithUrl} from './node_name.js'
import {readLayers} from './sources.js'
import {
  hasNodePlaceholder,
  type NodePlaceholders,
  parseTemplate,
  toPlaceholders,
  type ViaTemplate,
} from './via_template.js'

export interface ViaSettings {
  template: ViaTemplate
  placeholders: NodePlaceholders
  /** The flag, environment variable or profile key that supplied the template. */
  source: string
  allowsSecretsInArgv: boolean
  /** The settings that are passed on as flags to RabbitMQ's CLI tools. */
  forwardedFlags: {node?: string | undefined; vhost?: string | undefined; timeout?: number | undefined}
}

/**
 * Resolves how to run RabbitMQ's CLI tools on the node. Returns `undefined` if no `via` applies to the target.
 *
 * @throws UsageError (64) or ConfigError (78) if the template or the node name is unusable
 */
export async function resolveViaSettings(flags: ConnectionFlags, context: Context): Promise<ViaSettings | undefined> {
  const layers = await readLayers(flags, context)
  const via = findSetting(layers, 'via')
  const url = findSetting(layers, 'url')
  if (!via) {
    const ignored = layers.find(({ignoredKeys}) => ignoredKeys?.includes('via'))?.source('via')
    const selector = url?.source ?? '--profile'
    if (ignored) context.io.warnOnce(`Note: ${ignored} is ignored, because ${selector} selects the cluster.`)
    return undefined
  }
  const template = parseTemplate(via)
  if (via.layer.file !== undefined) await assertTrusted(via.layer.file, `${via.source} is not run`)
  const node = findSetting(layers, 'node')
  if (!node && hasNodePlaceholder(template))
    throw new UsageError(`${via.source} requires a node name: specify it with --node.`, 'usage', 'Error')
  // Combined with a URL, a name without a host does not refer to this machine.
  if (node && hasNodePlaceholder(template) && url && !resolveNodeNameWithUrl(node.value)?.includes('@'))
    throw createViaError(
      node.layer,
      `${via.source} needs the host of the node, which ${node.source} does not name: use --node name@host.`,
    )
  return {
    template,
    placeholders: node ? resolvePlaceholders(node) : {node: '', host: ''},
    source: via.source,
    allowsSecretsInArgv: findSetting(layers, 'via_secrets_in_argv')?.value ?? false,
    forwardedFlags: {
      node: node?.value,
      vhost: findSetting(layers, 'vhost')?.value,
      timeout: findSetting(layers, 'timeout')?.value,
    },
  }
}

const resolvePlaceholders = ({value, source, layer}: SourcedValue<string>): NodePlaceholders =>
  toPlaceholders(value.includes('@') ? value : qualifyNodeName(value), (part) =>
    createViaError(layer, `${source} has a ${part} that --via cannot use.`),
  )

const createViaError = (layer: SettingsLayer, message: string) =>
  layer.kind === 'flags' ? new UsageError(message, 'usage', 'Error') : new ConfigError(message)
