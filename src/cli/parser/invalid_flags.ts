import {UsageError} from '../../lib/errors.js'
import {redactSecrets} from '../../lib/redact.js'
import {findMisspelled} from '../../lib/spelling.js'
import type {Invocation} from './invocation.js'
import {findSecretArg, isFlagVisible, redactCommandLine} from './redact_argv.js'
import {type FlagDefinitions, type ParsedTokens, resolveFlagName} from './tokenize.js'

/** Our flags, with their names in rabbitmqadmin v1 and v2, kubectl and curl. */
const foreignSpellings: Record<string, string[]> = {
  url: ['-H', '--host', '--hostname', '-P', '--port', '-U', '--base-uri', '--path-prefix', '--use-tls', '--ssl'],
  kubernetes: ['--k8s', '--namespace'],
  'kube-context': ['--context'],
  'http-header': ['--header'],
  vhost: ['-V'],
  username: ['-u', '--user'],
  profile: ['-N'],
  config: ['-c'],
  insecure: ['-k'],
  cacert: ['--tls-ca-cert-file'],
  cert: ['--tls-cert-file'],
  key: ['--tls-key-file'],
  formatter: ['--format', '--table-style', '--non-interactive'],
  'trace-http': ['-v', '--verbose'],
  'if-exists': ['--idempotently'],
  'if-not-exists': ['--idempotently', '--if-exists'],
}

/** Returns the flag that an unknown one may stand for, such as `--url` for `--host`. */
export function suggestFlag(spelling: string, definitions: FlagDefinitions): string | undefined {
  const names = Object.keys(definitions).filter((name) => !definitions[name]?.hidden)
  // rabbitmqadmin v2 spells out the ends of a shovel.
  const word = spelling
    .slice(2)
    .replace(/^source-/, 'src-')
    .replace(/^destination-/, 'dest-')
  const name =
    names.find((each) => foreignSpellings[each]?.includes(spelling)) ??
    (spelling.startsWith('--') ? findMisspelled(word, names) : undefined)
  return name && `--${name}`
}

/** Names the invalid flags of a command line, but nothing that may be a secret. */
export function createInvalidFlagsError(
  invocation: Invocation,
  {invalid, args}: ParsedTokens,
  definitions: FlagDefinitions,
): UsageError {
  const {tool, command, nameIndexes} = invocation
  const redactedArgv = [...redactCommandLine(invocation, 'argv'), ...redactCommandLine(invocation, 'rawArgv')]
  if (tool.isCompatibilityMode) {
    const lines = invalid.map(([flag, value]) =>
      isFlagVisible(flag, redactedArgv) ? `${flag} : ${value && redactSecrets(value, flag)}` : '****',
    )
    return new UsageError(['Invalid options for this command:', ...lines].join('\n'))
  }
  const secretIndex = findSecretArg(command?.Class.args).index
  const isSecretGiven = args.length > nameIndexes.length + secretIndex
  const problems = invalid.map(([flag, value]) => {
    const suggestion = suggestFlag(flag, definitions)
    const isCertainlyFlag = /^-(-[a-z]+)+$/.test(flag) && (isSecretGiven || suggestion || isKnown(flag, invocation))
    if (!isCertainlyFlag && !isFlagVisible(flag, redactedArgv))
      return 'an unknown option is not shown, because it may be a secret: put -- before a secret that starts with a dash'
    if (resolveFlagName(flag, definitions) === undefined)
      return `unknown option ${flag}${suggestion ? ` (did you mean ${suggestion}?)` : ''}`
    return value === '' ? `${flag} needs a value` : `invalid value for ${flag}: ${redactSecrets(value, flag)}`
  })
  return new UsageError([...new Set(problems)].join('; '))
}

/** Whether any command has the flag. */
const isKnown = (flag: string, {manifest}: Invocation) =>
  manifest.config.commands.some(({flags}) => Object.hasOwn(flags, flag.slice(2)))
