import {mkdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'

import {compareHeadings, groupOf} from '../src/cli/parser/help_groups.ts'
import type {ManifestEntry} from '../src/cli/parser/manifest_entry.ts'
import {describeTopic} from '../src/cli/parser/tools.ts'
import {groupBy} from '../src/lib/collections.ts'

interface ManPageSources {
  commands: Record<string, ManifestEntry>
  version: string
  /** The global options, by their headings. */
  options: Record<string, Record<string, Omit<Option, 'name'>>>
  /** The directory of the pages whose tables list the exit codes and the settings. */
  docs: string
}

interface Option {
  name: string
  char?: string | undefined
  helpValue?: string | string[] | undefined
  summary?: string | undefined
  hidden?: boolean | undefined
}

/** Writes a manual page for rmqctl, one for each command and one for the configuration file. */
export function writeManPages(directory: string, {commands, version, options, docs}: ManPageSources): void {
  const writePage = (name: string, section: number, summary: string, parts: [title: string, lines: string[]][]) => {
    const header = `.TH "${name.toUpperCase()}" "${section}" "" "rmqctl ${version}" "rmqctl"`
    const body = parts.filter(([, lines]) => lines.length > 0).flatMap(([title, lines]) => [`.SH ${title}`, ...lines])
    // Lines are neither stretched nor hyphenated, since options would be hard to read and copy.
    const lines = [header, '.ad l', '.nh', '.SH NAME', `${escapeRoff(name)} \\- ${escapeRoff(summary)}`, ...body]
    writeFileSync(join(directory, `${name}.${section}`), `${lines.join('\n')}\n`)
  }
  const read = (name: string) => readFileSync(join(docs, name), 'utf8').replaceAll('\r\n', '\n')
  const exitCodes = parseTable(read('reference/command-line.md'), '| Code | Meaning |').flatMap(
    ([code = '', meaning]) => formatItem(code, meaning),
  )
  const globalOptions = Object.entries(options).flatMap(([title, flags]) => [
    `.SS ${title}`,
    ...Object.entries(flags).flatMap(([name, flag]) => formatOption({name, ...flag})),
  ])
  mkdirSync(directory, {recursive: true})

  const entries = Object.values(commands)
  const configuration = read('reference/configuration.md')
  const settings = parseTable(configuration, '| Option | Environment variable | Profile key | Description |')
  writePage('rmqctl', 1, 'administer RabbitMQ over its management API', [
    ['SYNOPSIS', ['.B rmqctl', escapeRoff('<command> [<arguments>] [<options>]')]],
    [
      'DESCRIPTION',
      [
        escapeRoff(
          `rmqctl is a drop-in replacement for rabbitmqctl that uses the management HTTP API. Each command has its own manual page, such as ${toPageName('list_queues')}(1).`,
        ),
      ],
    ],
    ['EXAMPLES', ['.nf', ...firstSteps.map(escapeRoff), '.fi']],
    ['COMMANDS', formatCommands(entries)],
    ['OPTIONS', globalOptions],
    [
      'ENVIRONMENT',
      [...settings.flatMap(formatVariable), ...otherVariables.flatMap(([name, use]) => formatItem(name, use))],
    ],
    ['EXIT STATUS', exitCodes],
    [
      'SEE ALSO',
      [
        '.BR rmqctl.toml (5)',
        '.PP',
        escapeRoff(
          'Run "rmqctl help guides" or "rmqctl help reference" to read the documentation. It is also in the directory docs of the package, beginning with README.md. The Debian package installs it as /usr/share/doc/rmqctl/docs.',
        ),
      ],
    ],
  ])
  for (const {id, summary, description, usage, examples, args, flags, access, limitation, viaReason} of withAliases(
    entries,
  )) {
    const commandName = id.replace(':', ' ')
    const topic = id.includes(':') ? `${id.split(':')[0]} ` : ''
    const commandLines = examples.map((example) =>
      example.replaceAll('<%= config.bin %>', 'rmqctl').replaceAll('<%= command.id %>', commandName),
    )
    const limitations = viaReason
      ? `Not available through the management API: ${viaReason}. Use --via to run the command on the node`
      : limitation
    writePage(toPageName(id), 1, summary, [
      ['SYNOPSIS', [escapeRoff(`rmqctl ${topic}${usage}`)]],
      ['DESCRIPTION', [escapeRoff(`${description ?? summary}.`)]],
      ['ARGUMENTS', Object.values(args).flatMap(({name, description = ''}) => formatItem(name, description))],
      [
        'OPTIONS',
        [...Object.values(flags).flatMap(formatOption), '.PP', escapeRoff('See rmqctl(1) for global options.')],
      ],
      [
        'PERMISSIONS',
        access ? [escapeRoff(access === 'no broker' ? 'None. No broker is required.' : `Requires ${access}.`)] : [],
      ],
      ['LIMITATIONS', limitations ? [escapeRoff(`${limitations}.`)] : []],
      ['EXAMPLES', commandLines.flatMap((line) => ['.nf', escapeRoff(line), '.fi'])],
      ['EXIT STATUS', exitCodes],
      ['SEE ALSO', ['.BR rmqctl (1),', '.BR rmqctl.toml (5)']],
    ])
  }
  const keys = settings.filter(([, , key]) => key !== '')
  writePage('rmqctl.toml', 5, 'rmqctl configuration file', [
    [
      'DESCRIPTION',
      [
        escapeRoff(
          'A TOML file with one table per profile. The profile is selected by --profile or RMQCTL_PROFILE, then by the top-level key current_profile, which "rmqctl config use" sets, and otherwise is "default". The file is $XDG_CONFIG_HOME/rmqctl/config.toml, unless --config or RMQCTL_CONFIG is set.',
        ),
      ],
    ],
    [
      'KEYS',
      keys.flatMap(([flag, variable, key = '', meaning]) =>
        formatItem(
          key,
          [meaning, `Equivalent: ${[flag, variable].filter(Boolean).join('; ')}`].filter(Boolean).join('. '),
        ),
      ),
    ],
    ['EXAMPLE', ['.nf', ...extractTomlExample(configuration).map(escapeRoff), '.fi']],
    ['SEE ALSO', ['.BR rmqctl (1)']],
  ])
}

const firstSteps = [
  'rmqctl list_queues',
  'rmqctl --url https://mq.example:15671 --username alice doctor',
  'rmqctl help getting-started',
]

/** Lists the commands under the headings of `rmqctl help commands`, and then those of each topic. */
function formatCommands(entries: ManifestEntry[]): string[] {
  const topLevel = entries.filter(({id}) => !id.includes(':'))
  const inTopics = entries.filter(({id}) => id.includes(':'))
  const groups = [...groupBy(topLevel, (entry) => groupOf({name: entry.id, entry}))]
  groups.sort(([a], [b]) => compareHeadings(a, b))
  groups.push(...groupBy(inTopics, ({id}) => describeTopic(id.replace(/:.*/, ''))))
  return groups.flatMap(([heading, members]) => [
    `.SS ${escapeRoff(heading)}`,
    ...members.flatMap(({id, summary}) => formatItem(id.replace(':', ' '), summary)),
  ])
}

/** An alias within rmqctl, such as `plan`, gets a separate page. */
const withAliases = (entries: ManifestEntry[]) =>
  entries.flatMap((command) => [
    command,
    ...command.aliases
      .filter((alias) => !alias.includes(':'))
      .map((alias) => ({...command, id: alias, usage: command.usage.replace(command.id, alias)})),
  ])

const formatVariable = ([flag, variable = '', , meaning]: string[]) =>
  variable === '' ? [] : formatItem(variable, [meaning, flag && `Option: ${flag}`].filter(Boolean).join('. '))

/** Variables that are not connection settings. */
const otherVariables = [
  ['RABBITMQ_CLI_ALIASES_FILE', 'Alias file, with one "name = command" per line'],
  ['RMQCTL_TAB_MS', 'Broker timeout for shell completion, in milliseconds (default: 500)'],
  ['PAGER', 'Pager for long output of rmqctl help on a terminal (default: less); empty or cat disables it'],
  ['NO_COLOR, FORCE_COLOR', 'Disable colours, or enable them even if the output is not a terminal'],
] as const

const toPageName = (id: string) => `rmqctl-${id.replace(':', '-')}`

/** Escapes what roff would take for a request or a special character. */
const escapeRoff = (line: string) =>
  line
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replaceAll("'", '\\(aq')
    .replaceAll('`', '\\(ga')
    .replaceAll('^', '\\(ha')
    .replaceAll('~', '\\(ti')
    .replace(/^\./, '\\&.')

const formatItem = (term: string, meaning = '') => [
  '.TP',
  `\\fB${escapeRoff(term)}\\fR`,
  escapeRoff(meaning || '\\&').replace('\\e&', '\\&'),
]

const formatOption = ({name, char, helpValue, summary = '', hidden}: Option) =>
  hidden ? [] : formatItem(`${char ? `-${char}, ` : ''}--${name}${helpValue ? ` ${helpValue}` : ''}`, `${summary}.`)

/** The cells of a Markdown table, without code and link markup. */
function parseTable(page: string, header: string): string[][] {
  const [, after = ''] = page.split(`${header}\n`)
  const rows = after.slice(0, after.indexOf('\n\n')).split('\n').slice(1)
  if (rows.length === 0) throw new Error(`There is no table ${header}`)
  const stripMarkup = (cell: string) =>
    cell
      .trim()
      .replaceAll('`', '')
      .replace(/\[([^\]]*)\]\([^)]*\)/g, '$1')
  return rows.map((row) =>
    row
      .split(/(?<!\\)\|/)
      .slice(1, -1)
      .map(stripMarkup),
  )
}

function extractTomlExample(page: string): string[] {
  const [, example] = /```toml\n(.*?)\n```/s.exec(page) ?? []
  if (example === undefined) throw new Error('There is no TOML example.')
  return example.split('\n')
}
