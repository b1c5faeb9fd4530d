import {adaptQuotes} from '../../lib/shell_quote.ts'
import type {Context} from '../../output/context.ts'
import type {Output} from '../../output/io.ts'
import type {Invocation} from '../parser/invocation.ts'
import {type Command, listCommands, type Manifest} from '../parser/manifest.ts'
import type {ManifestEntry, ManifestFlag} from '../parser/manifest_entry.ts'
import type {Tool} from '../parser/tools.ts'
import {flagsWithoutVariable} from '../parser/variables.ts'

/** The tool and the topic whose commands a help page lists. */
export type HelpTopic = Pick<Invocation, 'manifest' | 'tool' | 'topic'>

/** A layout of the help: rmqctl's own, or that of RabbitMQ's CLI tools. */
export interface HelpPages {
  /** The page for an invocation with a missing or unknown command, formatted for stderr. */
  formatOverview(context: Context, invocation: Invocation): Promise<string> | string
  /** The usage line, the commands of the tool or topic (or a selection), and where to find more help. */
  formatIndex(invocation: HelpTopic, stream: Output): string
  /** Formats the list of commands, without the usage line and the closing advice. */
  formatCommandList(invocation: HelpTopic, stream: Output): string
  formatCommand(tool: Tool, command: Command, stream: Output): string
}

export const listVisibleFlags = (flags: ManifestEntry['flags']): ManifestFlag[] =>
  Object.values(flags).filter(({hidden}) => !hidden)

/** Formats the spellings and the value of a flag, such as `-p, --vhost <vhost>`. */
export const formatFlagUsage = ({name, char, helpValue}: Pick<ManifestFlag, 'name' | 'char' | 'helpValue'>): string =>
  `${char ? `-${char}, ` : ''}--${name}${helpValue ? ` ${helpValue}` : ''}`

export const describeArgument = (
  {name, description = ''}: ManifestEntry['args'][string],
  {columns}: ManifestEntry,
): string => (columns && /^(column|condition)$/.test(name) ? `${description}: ${columns.join(', ')}` : description)

/** The help of --where lists the columns, unless that of a `column` argument already does. */
export const describeFlag = ({name, summary = ''}: ManifestFlag, {args, columns}: ManifestEntry): string =>
  name === 'where' && columns && !args.column ? `${summary}. Columns: ${columns.join(', ')}` : summary

/** Returns the examples of a command, with the name under which the tool was invoked. */
export function formatExamples(tool: Tool, {entry, topic, name}: Command): string[] {
  const commandName = topic === tool.topic ? name : `${topic} ${name}`
  const jsonFlag = tool.isCompatibilityMode ? '--formatter json' : '--json'
  return entry.examples.map((example) =>
    adaptQuotes(example)
      .replace(/--json$/, jsonFlag)
      .replace('<%= config.bin %>', tool.name)
      .replace('<%= command.id %>', commandName),
  )
}

export const guideUrl = (guide: string): string => `https://www.rabbitmq.com/docs/${guide}`

export const settingsNote = `Each option --some-name can also be set with the environment variable RMQCTL_SOME_NAME (for --node: RABBITMQ_NODENAME; for --aliases-file: RABBITMQ_CLI_ALIASES_FILE) or the profile key some_name (except for --config, --profile, --trace-http, --dry-run and --aliases-file). RMQCTL_DRY_RUN does not affect read-only commands. Command line only: ${flagsWithoutVariable.map((name) => `--${name}`).join(', ')}, and command-specific options such as --allow-data-loss. Settings without an option: the private key passphrase (RMQCTL_KEY_PASSPHRASE, key_passphrase), the pinned Kubernetes cluster (RMQCTL_KUBE_CLUSTER, kube_cluster), waiting for the statistics to refresh (RMQCTL_WAIT_FOR_STATISTICS, wait_for_statistics), locking out the last administrator (RMQCTL_ALLOW_LOCKOUT, allow_lockout), keeping the permissions in a new virtual host (RMQCTL_KEEP_CREATOR_PERMISSIONS, keep_creator_permissions), creating temporary users (RMQCTL_TEMPORARY_USERS, temporary_users), single sign-on (RMQCTL_OAUTH_ISSUER, oauth_issuer; RMQCTL_OAUTH_CLIENT_ID, oauth_client_id; RMQCTL_OAUTH_CLIENT_SECRET, oauth_client_secret; RMQCTL_OAUTH_SCOPE, oauth_scope; RMQCTL_OAUTH_PARAMETERS, oauth_parameters), password_command and token_command. Precedence, highest first: options, the --profile profile, environment variables, the RMQCTL_PROFILE profile, the current profile ('config use'), the profile named default. Credentials, headers, TLS settings, tunnels, via and node that are set together with a URL apply to that URL only.`

export const listSortedCommands = (manifest: Manifest, topic: string): Command[] =>
  [...listCommands(manifest, topic).values()].sort((a, b) => (a.name < b.name ? -1 : 1))
