import {ToolError, UsageError} from '../../lib/errors.ts'
import {redactSecrets} from '../../lib/redact.ts'
import {findMisspelled} from '../../lib/spelling.ts'
import {globalFlags} from './flags.ts'
import type {Invocation} from './invocation.ts'
import {formatParseReason} from './oclif_errors.ts'
import {findSecretArg, isFlagVisible, redactCommandLine} from './redact_argv.ts'
import {type FlagDefinitions, type InvalidFlag, type ParsedTokens, parseTokens, resolveFlagName} from './tokenize.ts'

/** What users may type instead of each rmqctl flag: its names in rabbitmqadmin, kubectl and curl, and common guesses. */
const foreignSpellings: Record<string, string[]> = {
  url: ['-H', '--host', '--hostname', '-P', '--port', '-U', '--base-uri', '--path-prefix', '--use-tls', '--ssl'],
  kubernetes: ['--k8s', '--namespace'],
  'kube-context': ['--context'],
  'http-header': ['--header'],
  vhost: ['-V', '--virtual-host'],
  username: ['-u', '--user'],
  profile: ['-N'],
  config: ['-c'],
  insecure: ['-k'],
  cacert: ['--tls-ca-cert-file'],
  cert: ['--tls-cert-file'],
  key: ['--tls-key-file'],
  'output-file': ['--output', '--file', '--payload-file'],
  formatter: ['--format', '--output', '--table-style', '--non-interactive'],
  'trace-http': ['-v', '--verbose'],
  'if-exists': ['--idempotently'],
  'if-not-exists': ['--idempotently', '--if-exists'],
  password: ['--pass'],
  match: ['--pattern', '--regex', '--regexp', '--glob', '--grep', '--prefix', '--name', '--queue'],
  where: ['--filter', '--selector', '--field-selector'],
  sort: ['--sort-by', '--order-by', '--order'],
  reverse: ['--sort-reverse', '--desc', '--descending'],
  limit: ['--count', '--max', '--top', '--head'],
  count: ['--limit', '--max', '--number'],
  'all-vhosts': ['--all', '--all-namespaces'],
  watch: ['-w', '--follow', '--interval'],
  remove: ['--ack', '--ack-mode', '--ackmode', '--consume', '--delete'],
  'routing-key': ['--topic', '--binding-key'],
  argument: ['--arg', '--args'],
  property: ['--properties', '--content-type', '--message-id', '--correlation-id', '--expiration', '--priority'],
  file: ['-f', '--payload-file'],
  type: ['--queue-type', '--exchange-type', '--quorum', '--stream'],
}

/** The flags that users may type by mistake for each positional argument, such as `--from` for `<source>`. */
const argumentSpellings: Record<string, string[]> = {
  queue: ['--name'],
  queue_name: ['--name', '--queue'],
  exchange: ['--name'],
  vhost: ['--name'],
  username: ['--name', '--user'],
  source: ['--from', '--src', '--exchange'],
  destination: ['--to', '--dest'],
  payload: ['--body', '--message', '--data'],
  explanation: ['--reason'],
  column: ['--columns', '--fields'],
  tag: ['--tags'],
  file: ['-f', '--filename'],
  file_path: ['-f', '--file'],
}

/** The advice for an unknown flag that users tend to try with a particular command, keyed by `COMMAND FLAG`. */
const commandAdvice: Record<string, string> = {
  'publish_message --queue': 'use --routing-key with the name of the queue, and no --exchange',
  'declare_binding --queue': '<destination> is an argument',
  'delete_binding --queue': '<destination> is an argument',
  'move_messages --queue': '<source> and <destination> are arguments',
  'move_messages --exchange': "to move messages to an exchange, see 'rmqctl help shovels'",
  'declare_queue --durable': 'queues are durable unless you add --transient',
  'declare_queue --dead-letter-exchange': 'use --argument x-dead-letter-exchange=NAME, or a policy',
  'declare_queue --max-length': 'use --argument x-max-length=COUNT, or a policy',
  'declare_queue --message-ttl': 'use --argument x-message-ttl=MILLISECONDS, or a policy',
  'declare_exchange --durable': 'exchanges are durable unless you add --transient',
  'publish_message --persistent': 'messages are persistent unless you add --transient',
  'get_messages --all': 'use --count all',
  'get_messages --requeue': 'messages are requeued unless you add --remove or --reject',
  'add_user --tags': 'use set_user_tags afterwards',
}

function findFlagAdvice(spelling: string, {command}: Invocation, definitions: FlagDefinitions): string | undefined {
  const advice = commandAdvice[`${command?.entry.id} ${spelling}`]
  if (advice) return advice
  const argument = Object.keys(command?.Class.args ?? {}).find(
    (name) => spelling === `--${name.replaceAll('_', '-')}` || argumentSpellings[name]?.includes(spelling),
  )
  if (argument) return `<${argument}> is an argument`
  const flag = suggestFlag(spelling, definitions)
  return flag && `did you mean ${flag}?`
}

/** Returns the flag that an unknown one may stand for, such as `--url` for `--host`. */
export function suggestFlag(spelling: string, definitions: FlagDefinitions): string | undefined {
  const names = Object.keys(definitions).filter((name) => !definitions[name]?.hidden)
  // rabbitmqadmin v2 has --source-… and --destination-… for the --src-… and --dest-… flags of a shovel.
  const word = spelling
    .slice(2)
    .replace(/^source-/, 'src-')
    .replace(/^destination-/, 'dest-')
  const name =
    Object.keys(foreignSpellings).find((each) => names.includes(each) && foreignSpellings[each]?.includes(spelling)) ??
    (spelling.startsWith('--') ? findMisspelled(word, names) : undefined)
  return name && `--${name}`
}

/** Creates the usage error that lists the invalid flags of a command line. It hides anything that may be a secret. */
export function createInvalidFlagsError(
  invocation: Invocation,
  {invalid, args}: ParsedTokens,
  definitions: FlagDefinitions,
): UsageError {
  const {tool, command, nameIndexes, argv} = invocation
  const redactedArgv = [...redactCommandLine(invocation, 'argv'), ...redactCommandLine(invocation, 'rawArgv')]
  if (tool.isCompatibilityMode) {
    const lines = invalid.map(({spelling, value}) =>
      isFlagVisible(spelling, redactedArgv) ? `${spelling} : ${value && redactSecrets(value, spelling)}` : '****',
    )
    return new UsageError(['Invalid options for this command:', ...lines].join('\n'))
  }
  const isSecretMissing = args.length <= nameIndexes.length + findSecretArg(command?.Class.args).index
  const describe = (flag: InvalidFlag) => {
    const {spelling} = flag
    const advice = findFlagAdvice(spelling, invocation, definitions)
    const isCertainlyFlag = isLongFlag(spelling) && (!isSecretMissing || advice || isKnown(spelling, invocation))
    if (!isCertainlyFlag && !isFlagVisible(spelling, redactedArgv))
      return 'an unknown option is not shown, because it may be a secret: put -- before a secret that starts with a dash'
    const name = resolveFlagName(spelling, definitions)
    if (name === undefined) return `unknown option ${spelling}${advice ? ` (${advice})` : ''}`
    return flag.value === '' ? describeMissingValue(flag, invalid, argv) : describeInvalidValue(flag, name)
  }
  const takesValue = (arg = '') => definitions[resolveFlagName(arg, definitions) ?? '']?.type === 'option'
  // The rest of a group of letters, and a value that was taken for a flag, only repeat the previous problem.
  const repeatsProblem = ({index}: InvalidFlag, previous?: InvalidFlag) =>
    previous?.index === index || (previous?.index === index - 1 && takesValue(argv[index - 1]))
  const problems = invalid.filter((flag, position) => !repeatsProblem(flag, invalid[position - 1])).map(describe)
  return new UsageError([...new Set(problems)].join('; '))
}

const describeInvalidValue = ({spelling, value, reason}: InvalidFlag, name: string) =>
  `invalid value for ${spelling}: ${redactSecrets(value, name)}${formatParseReason(name, reason)}`

function describeMissingValue(
  {spelling, index}: InvalidFlag,
  invalid: readonly InvalidFlag[],
  argv: readonly string[],
) {
  if (invalid.some((next) => next.index === index + 1))
    return `${spelling} needs a value: if it starts with a dash, attach it with =`
  return `${spelling} needs a value${isLetterGroup(argv[index] ?? '') ? ' after a space' : ''}`
}

const isLongFlag = (arg: string) => /^-(-[a-z]+)+$/.test(arg)
const isLetterGroup = (arg: string) => /^-[^-=]{2}/.test(arg)

/**
 * Rejects malformed global flags before the command's name. They may be why no command was found: in
 * `rmqctl -t list_queues`, -t takes the name as its value. @throws ToolError (64)
 */
export async function assertLeadingFlags(invocation: Invocation): Promise<void> {
  const end = invocation.name === '' ? invocation.argv.length : (invocation.nameIndexes.at(-1) ?? 0)
  const leadingTokens = invocation.tokens.filter(({index}) => index < end)
  const parsed = await parseTokens(leadingTokens, globalFlags)
  const hasGroup = leadingTokens.some((token) => token.type === 'flag' && token.isInGroup)
  if (parsed.invalid.some(({spelling}) => hasGroup || resolveFlagName(spelling, globalFlags)))
    throw new ToolError(createInvalidFlagsError(invocation, parsed, globalFlags).message, 'usage')
}

/** Whether any command has the flag. */
const isKnown = (flag: string, {manifest}: Invocation) =>
  manifest.config.commands.some(({flags}) => Object.hasOwn(flags, flag.slice(2)))
