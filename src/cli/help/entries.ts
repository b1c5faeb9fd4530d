/** Parts of the help that all pages share. */

import type {Command, Entry} from '../parser/manifest.js'
import type {Tool} from '../parser/tools.js'
import {withoutVariable} from '../parser/variables.js'

type Option = Entry['flags'][string]

export const visibleOptions = (flags: Entry['flags']): Option[] => Object.values(flags).filter(({hidden}) => !hidden)

/** Such as `-p, --vhost <vhost>`. */
export const optionText = ({name, char, helpValue}: Pick<Option, 'name' | 'char' | 'helpValue'>): string =>
  `${char ? `-${char}, ` : ''}--${name}${helpValue ? ` ${helpValue}` : ''}`

/** The description of an argument. That of columns, or of conditions on them, names them. */
export const describeArgument = ({name, description = ''}: Entry['args'][string], {columns}: Entry): string =>
  columns && /^(column|condition)$/.test(name) ? `${description}: ${columns.join(', ')}` : description

/** The description of an option. That of --where names the columns, unless an argument does. */
export const describeOption = ({name, summary = ''}: Option, {args, columns}: Entry): string =>
  name === 'where' && columns && !args.column ? `${summary}. Columns: ${columns.join(', ')}` : summary

/** The examples, with the name that the tool was called by. */
export function examplesOf(tool: Tool, {entry, topic, name}: Command): string[] {
  const call = topic === tool.topic ? name : `${topic} ${name}`
  return entry.examples.map((example) =>
    example.replace('<%= config.bin %>', tool.name).replace('<%= command.id %>', call),
  )
}

export const guideUrl = (guide: string): string => `https://www.rabbitmq.com/docs/${guide}`

/** How variables and profiles stand in for the options of the connection. */
export const settingsNote = `Instead of an option --some-name, you can set the variable RMQCTL_SOME_NAME (for --node: RABBITMQ_NODENAME; for --aliases-file: RABBITMQ_CLI_ALIASES_FILE) or the key some_name of a profile (except for --config, --profile, --trace-http, --dry-run and --aliases-file). RMQCTL_DRY_RUN leaves read-only commands as they are. These have neither: ${withoutVariable.map((name) => `--${name}`).join(', ')}, and the options of single commands, such as --allow-data-loss. Some settings have no option: the passphrase of a key (RMQCTL_KEY_PASSPHRASE, key_passphrase), and the keys password_command and token_command. The first of these wins: options, the profile of --profile, variables, the profile of RMQCTL_PROFILE, the profile of 'config use', the profile default.`
