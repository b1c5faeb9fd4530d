import type {Formatter} from './formatter.js'

const load = {
  table: () => import('./table.js'),
  aligned: () => import('../aligned.js'),
  pretty_table: () => import('./pretty_table.js'),
  json: () => import('./json.js'),
  json_stream: () => import('./json_stream.js'),
  csv: () => import('./csv.js'),
  erlang: () => import('./erlang.js'),
  string: () => import('./string.js'),
  yaml: () => import('./yaml.js'),
  markdown: () => import('./markdown.js'),
} satisfies Record<string, () => Promise<Formatter>>

export type FormatterName = keyof typeof load

/** The names that `--formatter` accepts. On a terminal, `aligned` replaces the default of a table. */
export const formatterNames = Object.keys(load).filter((name) => name !== 'aligned') as FormatterName[]

/** With these formatters no banner is printed. */
export const machineReadable: ReadonlySet<string> = new Set(['json', 'json_stream', 'csv', 'yaml', 'markdown'])

export const formatter = (name: FormatterName): Promise<Formatter> => load[name]()
