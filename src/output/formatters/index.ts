import type {Formatter} from './formatter.ts'

const loaders = {
  table: () => import('./table.ts'),
  aligned: () => import('./aligned.ts'),
  pretty_table: () => import('./pretty_table.ts'),
  json: () => import('./json.ts'),
  json_stream: () => import('./json_stream.ts'),
  csv: () => import('./csv.ts'),
  erlang: () => import('./erlang.ts'),
  string: () => import('./string.ts'),
  yaml: () => import('./yaml.ts'),
  markdown: () => import('./markdown.ts'),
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
