import type {Plugin} from '../../client/api/plugins.js'
import {compareBytes} from '../../lib/byte_order.js'
import {atom, atomMap, type Term} from '../../lib/erlang/term.js'

/** A gap of the management API, for `preferNodeTool`. */
export const delay = 'shows only after some seconds that a plugin was enabled or disabled'

export type Detail = 'minimal' | 'normal' | 'verbose'

/** For people, with a legend unless the output is quiet. */
export function pluginLines(plugins: Plugin[], detail: Detail, node: string, isQuiet: boolean): string[] {
  if (detail === 'minimal') return plugins.map(({name}) => name)
  const legend = [
    ' Configured: E = explicitly enabled; e = implicitly enabled',
    ` | Status: * = running on ${node}`,
    ' |/',
  ]
  const width = Math.max(...plugins.map(({name}) => name.length))
  const lines = plugins.flatMap((plugin) =>
    detail === 'verbose'
      ? [formatMark(plugin), ...detailLines(plugin)]
      : [`${formatMark(plugin)}${' '.repeat(width - plugin.name.length)} ${plugin.version ?? ''}`],
  )
  return isQuiet ? lines : [...legend, ...lines]
}

/** For programs. */
export const pluginTerm = (plugins: Plugin[], detail: Detail): Term =>
  map({status: atom('running'), format: atom(detail), plugins: plugins.map((plugin) => pluginMap(plugin, detail))})

const map = (members: Record<string, Term>) =>
  atomMap(Object.entries(members).sort(([one], [other]) => compareBytes(one, other)))

const formatMark = ({name, isExplicit, version}: Plugin) => `[${isExplicit ? 'E' : 'e'}${version ? '*' : ' '}] ${name}`

const detailLines = ({version, description}: Plugin) => [
  `     Version:     \t${version ?? ''}`,
  '     Dependencies:\t',
  `     Description: \t${description ?? ''}`,
]

function pluginMap({name, isExplicit, version, description}: Plugin, detail: Detail): Term {
  const normal = {
    name: atom(name),
    version: version ?? null,
    running_version: version ?? null,
    enabled: atom(isExplicit ? 'enabled' : 'implicit'),
    running: version !== undefined,
  }
  if (detail === 'minimal') return map({name: atom(name)})
  return map(detail === 'verbose' ? {...normal, dependencies: null, description: description ?? null} : normal)
}
