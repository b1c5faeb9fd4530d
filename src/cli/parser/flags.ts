import * as Flags from '@oclif/core/flags'
import type {ArgInput, FlagInput} from '@oclif/core/interfaces'
import {mapValues} from '../../lib/collections.ts'

/** Defines a flag that may be repeated, with one value each time. */
export const repeatable = (options: {helpValue: string; summary: string; exclusive?: string[]; dependsOn?: string[]}) =>
  Flags.string({multiple: true, multipleNonGreedy: true, ...options})

/** Marks flags that the same command of RabbitMQ's CLI tools lacks. They are not available in compatibility mode. */
export const extensionFlags = <F extends FlagInput>(flags: F): F =>
  inHelpGroup(extensionHelpGroup, mapValues(flags, (flag): object => ({...flag, isExtension: true})) as F)

/** Pass the definition from the command's class, because the copy in oclif's manifest lacks the mark. */
const isExtensionFlag = (flag: object = {}): boolean => 'isExtension' in flag

/** The `helpGroup` of the flags that the help omits in compatibility mode. */
export const extensionHelpGroup = 'EXTENSION'

/** Lets a flag be given without a value, in which case its `parse` receives an empty string. */
export const withOptionalValue = <F extends object>(flag: F): F => ({...flag, isValueOptional: true})

const inHelpGroup = <F extends FlagInput>(helpGroup: string, flags: F) =>
  mapValues(flags, (flag): FlagInput[string] => ({...flag, helpGroup})) as F

/** Flags that every command takes, with the names and short forms of rabbitmqctl. */
export const generalFlags = {
  node: Flags.string({char: 'n', helpValue: '<node>', summary: 'Target node'}),
  quiet: Flags.boolean({char: 'q', summary: 'Do not print the banner'}),
  silent: Flags.boolean({char: 's', summary: 'Do not print the banner or table headers'}),
  timeout: Flags.integer({char: 't', min: 0, helpValue: '<seconds>', summary: 'Timeout in seconds'}),
  vhost: Flags.string({char: 'p', helpValue: '<vhost>', summary: 'Virtual host (default: /)'}),
  formatter: Flags.string({
    helpValue: '<name>',
    summary: 'Output format: table, pretty_table, json, json_stream, csv, erlang, string, yaml or markdown',
  }),
  'dry-run': Flags.boolean({
    summary:
      "Change nothing; rabbitmqctl's commands check only their input, and other changes also their preconditions",
  }),
  'print-stacktrace': Flags.boolean({summary: 'Print the stack trace of an internal error'}),
  help: Flags.boolean({summary: 'Show help for the command'}),
  'script-name': Flags.string({
    helpValue: '<tool>',
    summary: 'Act as another RabbitMQ tool, for example rabbitmq-queues',
  }),
  'aliases-file': Flags.string({helpValue: '<file>', summary: 'File with aliases, one `name = command` per line'}),
}

/**
 * Flags of rabbitmqctl that have no effect over HTTP. They are ignored with a warning, unless a command has its own.
 */
export const ignoredFlags = {
  longnames: Flags.boolean({char: 'l', hidden: true}),
  printer: Flags.string({hidden: true}),
  file: Flags.string({hidden: true}),
  'erlang-cookie': Flags.string({hidden: true}),
  'rabbitmq-home': Flags.string({hidden: true}),
  'data-dir': Flags.string({aliases: ['mnesia-dir'], hidden: true}),
  'plugins-dir': Flags.string({hidden: true}),
  'enabled-plugins-file': Flags.string({hidden: true}),
}

/** To avoid clashes with RabbitMQ's CLI tools, these flags have no short forms, and no name that those tools use. */
export const connectionFlags = {
  url: repeatable({
    helpValue: '<url>',
    summary: 'URL of the management API, for example https://mq:15671; repeat it for other nodes of the same cluster',
  }),
  kubernetes: Flags.string({
    helpValue: '<namespace>/<name>',
    summary: 'RabbitmqCluster to reach with kubectl, as its default user',
  }),
  'kube-context': Flags.string({helpValue: '<name>', summary: 'kubectl context, instead of the current one'}),
  'kube-service': Flags.string({helpValue: '<name>', summary: 'Service with the management port (default: NAME)'}),
  'kube-secret': Flags.string({
    helpValue: '<name>[:<key>]',
    summary: 'Secret with the credentials, and its key for the password (default: NAME-default-user:password)',
  }),
  ssh: Flags.string({helpValue: '[<user>@]<host>', summary: 'Bastion through which ssh tunnels to the URL'}),
  'endpoint-order': Flags.string({
    helpValue: '<order>',
    summary: 'Order in which to try several URLs: given, random or round-robin',
  }),
  username: Flags.string({helpValue: '<name>', summary: 'User to log in as'}),
  password: Flags.string({
    helpValue: '<password>',
    summary: 'Password of the user; --password-file keeps it off the command line',
  }),
  'password-file': Flags.string({helpValue: '<file>', summary: 'File whose first line is the password'}),
  token: Flags.string({helpValue: '<token>', summary: 'OAuth 2 bearer token, instead of a user and a password'}),
  'http-header': repeatable({
    helpValue: "'<name>: <value>'",
    summary: 'Header for a gateway in front of the broker; can be repeated',
  }),
  cacert: Flags.string({helpValue: '<file>', summary: "CA certificates to trust instead of the system's (PEM)"}),
  cert: Flags.string({helpValue: '<file>', summary: 'Client certificate (PEM)'}),
  key: Flags.string({helpValue: '<file>', summary: 'Private key of the client certificate (PEM)'}),
  'tls-server-name': Flags.string({
    helpValue: '<name>',
    summary: "Host name to expect in the server's certificate and to send with SNI, instead of that of the URL",
  }),
  insecure: Flags.boolean({allowNo: true, summary: "Do not verify the server's certificate"}),
  proxy: Flags.string({
    helpValue: '<url>',
    summary: 'HTTP or SOCKS5 proxy, instead of the one in HTTP_PROXY or HTTPS_PROXY; an empty value means no proxy',
  }),
  retries: Flags.integer({
    min: 0,
    helpValue: '<count>',
    summary: 'Number of retries when the broker is unreachable or busy (default: 2)',
  }),
  via: Flags.string({
    helpValue: '<command>',
    summary:
      "Command template that runs the CLI tools on a node when the API is insufficient, for example 'ssh {host} {command}', or 'local' for those in PATH",
  }),
  'via-always': Flags.boolean({allowNo: true, summary: "Run every command with the node's CLI tools"}),
  'via-secrets-in-argv': Flags.boolean({
    allowNo: true,
    summary: "Allow passwords on the command line of the node's tools",
  }),
  config: Flags.string({helpValue: '<file>', summary: 'Configuration file with profiles (TOML)'}),
  profile: repeatable({
    helpValue: '<name>',
    summary: "Profile to use; a pattern such as 'prod-*' selects several clusters, and '!prod-test' excludes one",
  }),
  'trace-http': Flags.boolean({summary: 'Print the method, URL, status and time of each request to stderr'}),
}

export const yesFlag = extensionFlags({
  yes: Flags.boolean({summary: 'Confirm a change to all clusters or objects that a pattern selects'}),
})

/** The --if-exists flag of commands that delete or clear an object. `ApiCommand` implements it for its subclasses. */
export const ifExistsFlag = extensionFlags({
  'if-exists': Flags.boolean({summary: 'Succeed if it does not exist'}),
})

/** The global flags that the help shows, by heading. */
export const globalFlagGroups = {'General Options': generalFlags, 'Connection Options': connectionFlags}

/** The flags of every command. They are not `baseFlags`, which oclif's manifest would repeat for each command. */
export const globalFlags = {...generalFlags, ...ignoredFlags, ...connectionFlags, ...yesFlag}

export const tableFlags = {
  'table-headers': Flags.boolean({allowNo: true, default: true, hidden: true}),
  'pad-to-header': Flags.boolean({hidden: true}),
}

/** Defines a flag that takes an integer of any size, as Erlang does. A large value is parsed as a bigint. */
export const integer = Flags.custom<number | bigint>({
  async parse(text) {
    if (!/^[-+]?\d+$/.test(text)) throw new Error('expected an integer')
    return Number.isSafeInteger(Number(text)) ? Number(text) : BigInt(text)
  },
})

export const vhost = {vhost: generalFlags.vhost}

/** The --timeout flag, for the commands whose usage line shows it. Every command accepts it. */
export const timeout = {timeout: generalFlags.timeout}

/** The default of --watch in seconds, which is the interval of the broker's statistics. */
const defaultWatchInterval = 5

const watchInterval = Flags.custom<number>({
  async parse(text) {
    if (text === '') return defaultWatchInterval
    if (!/^[1-9]\d*$/.test(text)) throw new Error('expected a positive number of seconds')
    return Number(text)
  },
})

export const watchFlag = {
  watch: withOptionalValue(
    watchInterval({
      helpValue: '[<seconds>]',
      summary: 'Refresh at this interval (default: 5 seconds) until interrupted',
    }),
  ),
}

/** The flags that filter the rows of a list, or select the objects of a removal in place of a name. */
const selectionFlags = {
  match: Flags.string({helpValue: '<regexp>', summary: 'Filter by name with a regular expression'}),
  where: repeatable({
    helpValue: '<condition>',
    summary: "Filter by a condition, such as consumers=0 or 'memory>100MB'; repeat it to require several",
  }),
}

/** The flags with which a `RemovalCommand` selects several objects and confirms their removal. */
export const bulkFlags = extensionFlags({...selectionFlags, ...yesFlag})

/** For a command that covers all virtual hosts unless it gets --vhost, so that the habit of the other lists works. */
export const everyVhostFlag = extensionFlags({
  'all-vhosts': Flags.boolean({summary: 'Cover all virtual hosts, which is the default', exclusive: ['vhost']}),
})

/** Extends the `bulkFlags` of a command that has --vhost. */
export const bulkVhostsFlag = extensionFlags({
  'all-vhosts': Flags.boolean({summary: 'With --match or --where: select in all virtual hosts'}),
})

/** The flags that filter, sort and refresh a list. A `ListCommand` has them unless it overrides `baseFlags`. */
export const listFlags = inHelpGroup('LIST', {
  ...selectionFlags,
  sort: Flags.string({helpValue: '<column>', summary: 'Column to sort by'}),
  reverse: Flags.boolean({summary: 'Reverse the order'}),
  limit: Flags.integer({min: 0, helpValue: '<number>', summary: 'Print at most this many rows'}),
  'all-vhosts': Flags.boolean({summary: 'List across all virtual hosts; adds vhost to the default columns'}),
  ...watchFlag,
})

/**
 * Returns the first given option that only rmqctl has, such as `match`, and that therefore keeps the command from being
 * passed to the node's CLI tool. --yes and the connection options do not count, because rmqctl has already applied them.
 */
export function findOwnFlag(
  {flags = {}, baseFlags = {}}: CommandDefinition,
  names: Iterable<string>,
): string | undefined {
  const isOwn = (name: string) =>
    name in watchFlag || isExtensionFlag(flags[name]) || (name in baseFlags && !flags[name])
  return [...names].find((name) => !(name in yesFlag) && isOwn(name))
}

export interface CommandDefinition {
  args: ArgInput
  flags: FlagInput
  baseFlags?: FlagInput
}

const flagsWithTable = new WeakMap<object, FlagInput>()
const flagsWithoutTable = new WeakMap<object, FlagInput>()

/** Returns all flags of a command, including the global ones. `tableFlags` are included only if `isTable`. */
export function getFlagDefinitions(Class: Omit<CommandDefinition, 'args'>, isTable = true): FlagInput {
  const cache = isTable ? flagsWithTable : flagsWithoutTable
  return cache.getOrInsertComputed(Class, () => ({
    ...globalFlags,
    ...(isTable && tableFlags),
    ...Class.baseFlags,
    ...Class.flags,
  }))
}

/** Returns the flags that a command accepts in compatibility mode. */
export function getCompatibleFlagDefinitions(Class: Omit<CommandDefinition, 'args'>, isTable = true): FlagInput {
  return Object.fromEntries(
    Object.entries(getFlagDefinitions(Class, isTable)).filter(([, flag]) => !isExtensionFlag(flag)),
  )
}

/** Returns a command's positional arguments, without the first if --match or --where replaces it. */
export const getArgDefinitions = (Class: CommandDefinition, options: GivenFlags): ArgInput =>
  selectsObjects(Class, options) ? Object.fromEntries(Object.entries(Class.args).slice(1)) : Class.args

/** Whether --match or --where replaces the name argument, as in `delete_queue --match ^tmp`. False for a list. */
export const selectsObjects = ({flags = {}}: CommandDefinition, options: GivenFlags): boolean =>
  Object.keys(selectionFlags).some((name) => isExtensionFlag(flags[name]) && options.has(name))

type GivenFlags = Pick<ReadonlySet<string>, 'has'>
