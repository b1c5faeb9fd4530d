import type {Plugin} from '../../client/api/nodes/plugins.ts'
import {sortEntries} from '../../lib/byte_order.ts'
import {atom, atomMap, atoms, type Term} from '../../lib/erlang/term.ts'

/** Why the CLI tool is preferred for listing plugins. The text completes "the management API …". */
export const pluginDelayLimitation = 'takes a few seconds to show that a plugin was enabled or disabled'

export type PluginDetailLevel = 'minimal' | 'normal' | 'verbose'

/** Formats plugins as human-readable lines, with a legend unless the output is quiet or `detail` is `minimal`. */
export function formatPlugins(plugins: Plugin[], detail: PluginDetailLevel, node: string, isQuiet: boolean): string[] {
  if (detail === 'minimal') return plugins.map(({name}) => name)
  const legend = [
    ' Configured: E = explicitly enabled; e = implicitly enabled',
    ` | Status: * = running on ${node}`,
    ' |/',
  ]
  const width = Math.max(...plugins.map(({name}) => name.length))
  const lines = plugins.flatMap((plugin) =>
    detail === 'verbose'
      ? [formatStatusAndName(plugin), ...formatDetails(plugin)]
      : [`${formatStatusAndName(plugin)}${' '.repeat(width - plugin.name.length)} ${plugin.version ?? ''}`],
  )
  return isQuiet ? lines : [...legend, ...lines]
}

/** Converts a list of plugins for the machine-readable formatters. */
export const toPluginsTerm = (plugins: Plugin[], detail: PluginDetailLevel): Term =>
  toSortedAtomMap({
    status: atom('running'),
    format: atom(detail),
    plugins: plugins.map((plugin) => toPluginMap(plugin, detail)),
  })

const toSortedAtomMap = (fields: Record<string, Term>) => atomMap(sortEntries(fields))

const formatStatusAndName = ({name, isExplicit, version}: Plugin) =>
  `[${isExplicit ? 'E' : 'e'}${version ? '*' : ' '}] ${name}`

const formatDetails = ({version, description}: Plugin) => [
  `     Version:     \t${version ?? ''}`,
  '     Dependencies:\t',
  `     Description: \t${description ?? ''}`,
]

function toPluginMap({name, isExplicit, version, description}: Plugin, detail: PluginDetailLevel): Term {
  if (detail === 'minimal') return toSortedAtomMap({name: atom(name)})
  return toSortedAtomMap({
    name: atom(name),
    version: version ?? null,
    running_version: version ?? null,
    enabled: atom(isExplicit ? 'enabled' : 'implicit'),
    running: version !== undefined,
    ...(detail === 'verbose' && {dependencies: null, description: description ?? null}),
  })
}

export type PluginAction = 'enable' | 'disable' | 'set'

/** The result of `rabbitmq-plugins enable`, `disable` or `set` if the plugins were already in the requested state. */
interface UnchangedPlugins {
  action: PluginAction
  /** The names of the explicitly and implicitly enabled plugins. */
  configured: string[]
  node: string
  isOffline: boolean
}

/** Formats the lines that rabbitmq-plugins prints if `enable`, `disable` or `set` has no plugin to change. */
export function formatUnchangedPlugins({action, configured, node, isOffline}: UnchangedPlugins): string[] {
  const setResult = isOffline ? `set ${configured.length} plugins.` : 'nothing to do.'
  return [
    'The following plugins have been configured:',
    ...configured.map((name) => `  ${name}`),
    `Applying plugin configuration to ${node}...`,
    action === 'set' ? setResult : 'Plugin configuration unchanged.',
  ]
}

/** Returns the machine-readable output of rabbitmq-plugins if no plugin changes. */
export const toUnchangedPluginTerms = ({action, configured, isOffline}: UnchangedPlugins): Term => [
  atoms(configured),
  toSortedAtomMap({
    ...(action !== 'set' && {[`${action}d`]: []}),
    ...(!isOffline && {started: [], stopped: []}),
    mode: atom(isOffline ? 'offline' : 'online'),
    set: atoms(configured),
  }),
]
