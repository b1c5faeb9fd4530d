import type {Formatter} from './formatter.js'

const loaders = {
  table: () => import('./table.js'),
  aligned: () => import('./aligned.js'),
  pretty_table: () => import('./pretty_table.js'),
  json: () => import('./json.js'),
  json_stream: () => import('./json_stream.js'),
  csv: () => import('./csv.js'),
  erlang: () => import('./erlang.js'),
  string: () => import('./string.js'),
  yaml: () => import('./yaml.js'),
  markdown: () => import('./markdown.js'),
} satisfies Record<string, () => Promise<Formatter>>

export type FormatterName = keyof typeof loaders

/** The names that `--formatter` accepts. `aligned` is internal: it replaces the default table on a terminal. */
export const formatterNames = Object.keys(loaders).filter((name) => name !== 'aligned') as FormatterName[]

/** The formatters whose output is read by programs, so that no banner is printed. */
export const machineReadableFormatters: ReadonlySet<string> = new Set([
  'json',
  'json_stream',
  'csv',
  'yaml',
  'markdown',
  'nagios',
])

export const loadFormatter = (name: FormatterName): Promise<Formatter> => loaders[name]()
