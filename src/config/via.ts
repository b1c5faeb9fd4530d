import {ConfigError, UsageError} from '../lib/errors.js'
import {expectTrusted} from '../lib/file_owners.js'
import type {Context} from '../output/context.js'
import {findSetting, type Layer, type Sourced} from './layers.js'
import {fullName, nodeNameBesideUrl} from './node_name.js'
import type {ConnectionOptions} from './options.js'
import {findNode, readLayers} from './sources.js'
import {namesNode, type Places, parseTemplate, type Template} from './via_template.js'

export interface Via {
  template: Template
  places: Places
  /** The option, variable or key that sets it. */
  source: string
  showsSecrets: boolean
  /** The settings that are also options of the original tools. */
  settled: {node?: string | undefined; vhost?: string | undefined; timeout?: number | undefined}
}

/**
 * Reads how to reach the node's own tools. Returns nothing if --via is not set.
 *
 * @throws UsageError or ConfigError for a template or a node that cannot be used
 */
export async function readVia(flags: ConnectionOptions, context: Context): Promise<Via | undefined> {
  const layers = await readLayers(flags, context)
  const via = findSetting(layers, 'via')
  if (!via) return undefined
  const template = parseTemplate(via)
  if (via.layer.file !== undefined) await expectTrusted(via.layer.file, `${via.source} is not run`)
  const node = findNode(layers)
  if (!node && namesNode(template))
    throw new UsageError(`${via.source} needs the name of a node: give it with --node.`, 'usage', 'Error')
  // Together with a URL, a name without a host means the node at that URL, whose host is unknown.
  if (node && namesNode(template) && findSetting(layers, 'url') && !nodeNameBesideUrl(node.value))
    throw createRefusal(
      node.layer,
      `${via.source} needs the host of the node, which ${node.source} does not name: use --node name@host.`,
    )
  return {
    template,
    places: node ? readPlaces(node) : {node: '', host: ''},
    source: via.source,
    showsSecrets: findSetting(layers, 'via_secrets_in_argv')?.value ?? false,
    settled: {
      node: node?.value,
      vhost: findSetting(layers, 'vhost')?.value,
      timeout: findSetting(layers, 'timeout')?.value,
    },
  }
}

/** The program that the template runs must not take the host or the name for an option, or for several words. */
function readPlaces({value, source, layer}: Sourced<string>): Places {
  const [name = '', host = ''] = (value.includes('@') ? value : fullName(value)).split(/@(.*)/s)
  if (!/^[A-Za-z0-9][A-Za-z0-9.-]*$/.test(host))
    throw createRefusal(layer, `${source} has a host that --via cannot use.`)
  if (!/^[A-Za-z0-9][\w.-]*$/.test(name)) throw createRefusal(layer, `${source} has a name that --via cannot use.`)
  return {node: `${name}@${host}`, host}
}

const createRefusal = (layer: Layer, message: string) =>
  layer.kind === 'flags' ? new UsageError(message, 'usage', 'Error') : new ConfigError(message)
