import {mkdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'

/**
 * Writes a manual page for rmqctl, one for each command and one for the config file.
 *
 * @param commands the commands of the manifest
 * @param options the options that every command takes, by their headings
 * @param docs the folder of the pages whose tables list the exit codes and the settings
 */
export function writeManPages(folder, {commands, version, options, docs}) {
  const page = (name, section, summary, parts) => {
    const head = `.TH "${name.toUpperCase()}" "${section}" "" "rmqctl ${version}" "rmqctl"`
    const body = parts.filter(([, lines]) => lines.length > 0).flatMap(([title, lines]) => [`.SH ${title}`, ...lines])
    // Lines are neither stretched nor hyphenated, since options would be hard to read and copy.
    const lines = [head, '.ad l', '.nh', '.SH NAME', `${text(name)} \\- ${text(summary)}`, ...body]
    writeFileSync(join(folder, `${name}.${section}`), `${lines.join('\n')}\n`)
  }
  const read = (name) => readFileSync(join(docs, name), 'utf8').replaceAll('\r\n', '\n')
  const exitCodes = tableRows(read('reference/exit-codes.md'), '| Code | Meaning |').flatMap(([code, meaning]) =>
    item(code, meaning),
  )
  const general = Object.entries(options).flatMap(([title, flags]) => [
    `.SS ${title}`,
    ...Object.entries(flags).flatMap(([name, flag]) => optionItem({name, ...flag})),
  ])
  mkdirSync(folder, {recursive: true})

  const all = Object.values(commands)
  const configuration = read('reference/configuration.md')
  const settings = tableRows(configuration, '| Option | Environment variable | Profile key | Description |')
  page('rmqctl', 1, 'administer RabbitMQ over its management API', [
    ['SYNOPSIS', ['.B rmqctl', text('<command> [<arguments>] [<options>]')]],
    [
      'DESCRIPTION',
      [
        text(
          `rmqctl is a drop-in replacement for rabbitmqctl that uses the management HTTP API. Each command has its own manual page, such as ${pageOf('list_queues')}(1).`,
        ),
      ],
    ],
    ['COMMANDS', all.flatMap(({id, summary}) => item(id.replace(':', ' '), summary))],
    ['OPTIONS', general],
    ['ENVIRONMENT', [...settings.flatMap(variableItem), ...otherVariables.flatMap(([name, use]) => item(name, use))]],
    ['EXIT STATUS', exitCodes],
    ['SEE ALSO', ['.BR rmqctl.toml (5)']],
  ])
  for (const {id, summary, description, usage, examples, args, flags, access, limitation, viaReason} of withAliases(
    all,
  )) {
    const words = id.replace(':', ' ')
    const topic = id.includes(':') ? `${id.split(':')[0]} ` : ''
    const calls = examples.map((example) =>
      example.replaceAll('<%= config.bin %>', 'rmqctl').replaceAll('<%= command.id %>', words),
    )
    const limits = viaReason
      ? `Not available through the management API: ${viaReason}. Use --via to run the command on the node`
      : limitation
    page(pageOf(id), 1, summary, [
      ['SYNOPSIS', [text(`rmqctl ${topic}${usage}`)]],
      ['DESCRIPTION', [text(`${description ?? summary}.`)]],
      ['ARGUMENTS', Object.values(args).flatMap(({name, description = ''}) => item(name, description))],
      ['OPTIONS', [...visible(flags).flatMap(optionItem), '.PP', text('See rmqctl(1) for global options.')]],
      [
        'PERMISSIONS',
        access ? [text(access === 'no broker' ? 'None. No broker is required.' : `Requires ${access}.`)] : [],
      ],
      ['LIMITATIONS', limits ? [text(`${limits}.`)] : []],
      ['EXAMPLES', calls.flatMap((call) => ['.nf', text(call), '.fi'])],
      ['EXIT STATUS', exitCodes],
      ['SEE ALSO', ['.BR rmqctl (1),', '.BR rmqctl.toml (5)']],
    ])
  }
  const keys = settings.filter(([, , key]) => key !== '')
  page('rmqctl.toml', 5, 'rmqctl configuration file', [
    [
      'DESCRIPTION',
      [
        text(
          'A TOML file with one table per profile. The profile is selected by --profile or RMQCTL_PROFILE, then by the top-level key current_profile, which "rmqctl config use" sets, and otherwise is "default". The file is $XDG_CONFIG_HOME/rmqctl/config.toml, unless --config or RMQCTL_CONFIG is set.',
        ),
      ],
    ],
    [
      'KEYS',
      keys.flatMap(([flag, variable, key, meaning]) =>
        item(key, [meaning, `Equivalent: ${[flag, variable].filter(Boolean).join('; ')}`].filter(Boolean).join('. ')),
      ),
    ],
    ['EXAMPLE', ['.nf', ...tomlExample(configuration).map(text), '.fi']],
    ['SEE ALSO', ['.BR rmqctl (1)']],
  ])
}

/** An alias within rmqctl, such as `plan`, is a command of its own to whoever looks for its page. */
const withAliases = (all) =>
  all.flatMap((command) => [
    command,
    ...command.aliases
      .filter((alias) => !alias.includes(':'))
      .map((alias) => ({...command, id: alias, usage: command.usage.replace(command.id, alias)})),
  ])

const variableItem = ([flag, variable, , meaning]) =>
  variable === '' ? [] : item(variable, [meaning, flag && `Option: ${flag}`].filter(Boolean).join('. '))

/** Variables that are no settings of a connection. */
const otherVariables = [
  ['RABBITMQ_CLI_ALIASES_FILE', 'Alias file, with one "name = command" per line'],
  ['RMQCTL_TAB_MS', 'Broker timeout for shell completion, in milliseconds (default: 500)'],
  ['NO_COLOR, FORCE_COLOR', 'Disable colours, or enable them even if the output is not a terminal'],
]

const pageOf = (id) => `rmqctl-${id.replace(':', '-')}`

/** Escapes what roff would take for a request or a special character. */
const text = (line) =>
  line
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replaceAll("'", '\\(aq')
    .replaceAll('`', '\\(ga')
    .replaceAll('^', '\\(ha')
    .replaceAll('~', '\\(ti')
    .replace(/^\./, '\\&.')

const item = (term, meaning) => ['.TP', `\\fB${text(term)}\\fR`, text(meaning || '\\&').replace('\\e&', '\\&')]

const visible = (flags) => Object.values(flags).filter(({hidden}) => !hidden)

const optionItem = ({name, char, helpValue, summary = '', hidden}) =>
  hidden ? [] : item(`${char ? `-${char}, ` : ''}--${name}${helpValue ? ` ${helpValue}` : ''}`, `${summary}.`)

/** The cells of a Markdown table, without marks for code and links. */
function tableRows(page, head) {
  const [, after = ''] = page.split(`${head}\n`)
  const rows = after.slice(0, after.indexOf('\n\n')).split('\n').slice(1)
  if (rows.length === 0) throw new Error(`There is no table ${head}`)
  const plain = (cell) =>
    cell
      .trim()
      .replaceAll('`', '')
      .replace(/\[([^\]]*)\]\([^)]*\)/g, '$1')
  return rows.map((row) =>
    row
      .split(/(?<!\\)\|/)
      .slice(1, -1)
      .map(plain),
  )
}

const tomlExample = (page) => /```toml\n(.*?)\n```/s.exec(page)[1].split('\n')
