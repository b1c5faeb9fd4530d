import {AdminUsageError} from './errors.ts'
import {adminFlags} from './flags.ts'
import {type CommandSyntax, changesByVerb, getSyntax, listingsByVerb, publishSyntax} from './resources.ts'

/** Returns the page for `help`, `help subcommands` or `help config`. */
export function formatHelp([topic, ...extraArgs]: readonly string[]): string {
  if (extraArgs.length > 0) throw new AdminUsageError('Exactly one argument required')
  if (topic === undefined) return formatFlagHelp()
  if (topic === 'subcommands') return formatCommandHelp()
  if (topic === 'config') return configurationHelp
  throw new AdminUsageError('help topic must be one of:\n  subcommands\n  config')
}

const usage = 'Usage\n=====\n  rabbitmqadmin [options] subcommand\n'

const formatHeading = (title: string) => `\n${title}\n${'='.repeat(title.length)}\n`

export function formatFlagHelp(): string {
  const lines = Object.values(adminFlags).map((flag) => {
    const value = 'value' in flag ? `=${flag.value}` : ''
    const short = 'short' in flag ? `, ${flag.short}` : ''
    return `${flag.long}${value}${short}\n    ${flag.summary}\n`
  })
  return `${usage}${formatHeading('Options')}${lines.join('')}${formatHeading('More Help')}
  rabbitmqadmin help subcommands  # available subcommands
  rabbitmqadmin help config       # the configuration file
`
}

function formatCommandHelp(): string {
  const listLines = Object.entries(listingsByVerb).flatMap(([verb, resources]) =>
    Object.keys(resources).map((noun) => `  ${verb} ${noun} [<column>...]\n`),
  )
  return [
    `${usage}\n  where subcommand is one of:\n`,
    formatHeading('Display'),
    ...listLines,
    formatHeading('Object Manipulation'),
    ...Object.entries(changesByVerb).map(([verb, resources]) => formatSyntax(`${verb} `, resources)),
    formatHeading('Broker Definitions'),
    '  export <file>\n  import <file>\n',
    formatHeading('Publishing and Consuming'),
    formatSyntax('', {publish: publishSyntax, get: getSyntax}),
    '\n  Without payload=..., publish reads the payload from standard input.\n',
    '  With payload_file=..., get writes the payload of a single message to a file.\n',
  ].join('')
}

function formatSyntax(verb: string, resources: Readonly<Record<string, CommandSyntax>>): string {
  const lines = Object.entries(resources).map(([noun, {mandatory, optional = {}}]) => {
    const mandatoryArgs = mandatory.map((names) => `${[names].flat().join('=... OR ')}=...`)
    const optionalArgs = Object.keys(optional).map((name) => `${name}=...`)
    return `  ${verb}${noun} ${mandatoryArgs.join(' ')}${optionalArgs.length > 0 ? ` [${optionalArgs.join(' ')}]` : ''}\n`
  })
  return lines.join('')
}

const configurationHelp = `${usage}${formatHeading('Configuration File')}
  ~/.rabbitmqadmin.conf, or the file of --config, has one section for each broker. Its keys are the long options, with _ in
  place of -. Three keys differ: hostname is --host, verbose = False is --quiet, and declare_vhost is the virtual
  host of every command but list. Without --node, the section default is used.

  [default]
  hostname = mq1.example.com
  port = 15671
  ssl = True
  username = ops
  password = ...

  [staging]
  hostname = mq.staging.example.com

  rabbitmqadmin --node staging list queues
`
