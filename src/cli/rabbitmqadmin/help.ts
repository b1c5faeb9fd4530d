import {Refusal} from './failures.js'
import {closable, declarable, deletable, get, listable, publish, purgeable, type Syntax, showable} from './objects.js'
import {options} from './options.js'

/** Answers `help`, `help subcommands` and `help config`. */
export function help([topic, ...more]: readonly string[]): string {
  if (more.length > 0) throw new Refusal('Exactly one argument required')
  if (topic === undefined) return optionHelp()
  if (topic === 'subcommands') return commandHelp()
  if (topic === 'config') return configurationHelp
  throw new Refusal('help topic must be one of:\n  subcommands\n  config')
}

const usage = 'Usage\n=====\n  rabbitmqadmin [options] subcommand\n'

const heading = (title: string) => `\n${title}\n${'='.repeat(title.length)}\n`

export function optionHelp(): string {
  const lines = Object.values(options).map((option) => {
    const value = 'value' in option ? `=${option.value}` : ''
    const short = 'short' in option ? `, ${option.short}` : ''
    return `${option.long}${value}${short}\n    ${option.summary}\n`
  })
  return `${usage}${heading('Options')}${lines.join('')}${heading('More Help')}
  rabbitmqadmin help subcommands  # what it can do
  rabbitmqadmin help config       # the configuration file
`
}

function commandHelp(): string {
  const list = Object.keys(listable).map((noun) => `  list ${noun} [<column>...]\n`)
  const show = Object.keys(showable).map((noun) => `  show ${noun} [<column>...]\n`)
  return [
    `${usage}\n  where subcommand is one of:\n`,
    heading('Display'),
    ...list,
    ...show,
    heading('Object Manipulation'),
    describe('declare ', declarable),
    describe('delete ', deletable),
    describe('close ', closable),
    describe('purge ', purgeable),
    heading('Broker Definitions'),
    '  export <file>\n  import <file>\n',
    heading('Publishing and Consuming'),
    describe('', {publish, get}),
    '\n  Without payload=..., publish reads the payload from standard input.\n',
    '  With payload_file=..., get writes the payload of a single message to a file.\n',
  ].join('')
}

function describe(verb: string, known: Readonly<Record<string, Syntax>>): string {
  const lines = Object.entries(known).map(([noun, {mandatory, optional = {}}]) => {
    const needed = mandatory.map((names) => `${[names].flat().join('=... OR ')}=...`)
    const others = Object.keys(optional).map((name) => `${name}=...`)
    return `  ${verb}${noun} ${needed.join(' ')}${others.length > 0 ? ` [${others.join(' ')}]` : ''}\n`
  })
  return lines.join('')
}

const configurationHelp = `${usage}${heading('Configuration File')}
  ~/.rabbitmqadmin.conf, or the file of --config, has one section for each broker. Its keys are the long options, with _ in
  place of -. Three are named otherwise: hostname is --host, verbose = False is --quiet, and declare_vhost is the virtual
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
