const tools = {
  '': 'rabbitmqctl',
  diagnostics: 'rabbitmq-diagnostics',
  queues: 'rabbitmq-queues',
  streams: 'rabbitmq-streams',
  plugins: 'rabbitmq-plugins',
  upgrade: 'rabbitmq-upgrade',
}

const head = '| Command | What it does | The user needs | What the API lacks |\n|---|---|---|---|'

const cell = (text) => text.replaceAll('|', '\\|').replace(/^./, (first) => first.toUpperCase())

const row = ({name, entry: {summary, access = '', viaReason, limitation = viaReason ? `all: ${viaReason}` : ''}}) =>
  `| \`${name}\` | ${[summary, access, limitation].map(cell).join(' | ')} |`

/** Makes docs/reference/commands.md: all commands by tool, the permissions that they need, and what the API lacks. */
export function commandsPage(commands) {
  const sections = Object.entries(tools).flatMap(([topic, tool]) => {
    const prefix = topic && `${topic}:`
    const rows = Object.values(commands)
      .flatMap((entry) => [entry.id, ...entry.aliases].map((id) => ({id, entry})))
      .filter(({id}) => id.startsWith(prefix) && !id.slice(prefix.length).includes(':'))
      .filter(({entry}) => !entry.isExtension)
      .map(({id, entry}) => ({name: id.slice(prefix.length), entry}))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
    if (rows.length === 0) return []
    const called = topic
      ? `Call them as \`rmqctl ${topic} …\`, or as \`${tool} …\` through a link of that name`
      : 'Call them as `rmqctl …`'
    return [`## ${tool}\n\n${called}.\n\n${head}\n${rows.map(row).join('\n')}\n`]
  })
  const own = Object.values(commands)
    .filter(({isExtension}) => isExtension)
    .map((entry) => ({name: entry.id.replace(':', ' '), entry}))
  if (own.length > 0) sections.push(`## Commands that only rmqctl has\n\n${head}\n${own.map(row).join('\n')}\n`)
  const introduction =
    '`npm run docs` writes this page: do not edit it by hand. `rmqctl help COMMAND` says more about a command.'
  return `# Commands\n\n${introduction}\n\n${sections.join('\n')}`
}
