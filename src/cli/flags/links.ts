import * as Flags from '@oclif/core/flags'
import type {InferredFlags, OptionFlag} from '@oclif/core/interfaces'

import {toLocalUri} from '../../client/api/shovels.ts'
import {parseUri} from '../../lib/amqp_uri.ts'
import {ToolError, UsageError} from '../../lib/errors.ts'
import {type Json, type JsonObject, omitUndefined} from '../../lib/json.ts'
import {shellQuote} from '../../lib/shell_quote.ts'
import {interpolate} from '../../operations/definitions/load/interpolation.ts'
import {repeatable} from '../parser/flags.ts'

const uriHelp = (summary: string) => ({
  helpValue: '<uri>',
  summary: `${summary}; can be repeated, and may use \${env:NAME} or \${file:PATH}`,
})

type Rules = Partial<Pick<OptionFlag<string>, 'dependsOn' | 'exactlyOne' | 'options'>>

const textFlag = (placeholder: string, summary: string, rules?: Rules) =>
  Flags.string({helpValue: `<${placeholder}>`, summary, ...rules})

const oneSource = {exactlyOne: ['src-queue', 'src-exchange', 'src-address']}
const oneDestination = {exactlyOne: ['dest-queue', 'dest-exchange', 'dest-address']}

const prefetchFlag = Flags.integer({
  min: 1,
  max: 65_535,
  helpValue: '<count>',
  summary: 'Maximum number of unacknowledged messages (default: 1000)',
})

const sharedSettings = {
  'ack-mode': Flags.string({
    options: ['on-confirm', 'on-publish', 'no-ack'],
    default: 'on-confirm',
    helpValue: '<mode>',
    summary: 'When to acknowledge: on-confirm (default), or on-publish or no-ack, which lose messages on a failure',
  }),
  'reconnect-delay': Flags.integer({min: 0, helpValue: '<seconds>', summary: 'Time to wait before reconnecting'}),
}

export const declareLinkFlags = {
  replace: Flags.boolean({summary: 'Overwrite the entire definition if it exists with different settings'}),
  'allow-data-loss': Flags.boolean({summary: 'Declare it even if messages may be lost'}),
  'dry-run': Flags.boolean({summary: 'Run the checks and change nothing'}),
}

export const declareLinkExits = {differs: 'Messages may be lost, so it needs --allow-data-loss'}

/** The flags that set keys of a shovel's runtime parameter. Each is named after its key. */
export const shovelSettings = {
  'src-uri': repeatable(uriHelp('AMQP URI of the source (default: this virtual host)')),
  'src-queue': textFlag('queue', 'Queue to consume from', oneSource),
  'src-exchange': textFlag('exchange', 'Exchange to consume from, through a temporary queue', oneSource),
  'src-exchange-key': textFlag(
    'key',
    'Binding key for --src-exchange, such as # for all messages of a topic exchange',
    {dependsOn: ['src-exchange']},
  ),
  'src-address': textFlag('address', 'AMQP 1.0 address to consume from', {...oneSource, dependsOn: ['src-uri']}),
  'src-prefetch-count': prefetchFlag,
  'dest-uri': repeatable(uriHelp('AMQP URI of the destination (default: this virtual host)')),
  'dest-queue': textFlag('queue', 'Queue to publish to', oneDestination),
  'dest-exchange': textFlag('exchange', 'Exchange to publish to', oneDestination),
  'dest-exchange-key': textFlag('key', 'Routing key for --dest-exchange (default: the original routing key)', {
    dependsOn: ['dest-exchange'],
  }),
  'dest-address': textFlag('address', 'AMQP 1.0 address to publish to', {...oneDestination, dependsOn: ['dest-uri']}),
  'dest-add-forward-headers': Flags.boolean({summary: 'Add a header that records the origin of each message'}),
  ...sharedSettings,
}

/** The flags that set keys of a federation upstream's runtime parameter. Each is named after its key. */
export const upstreamSettings = {
  uri: Flags.string({required: true, multiple: true, multipleNonGreedy: true, ...uriHelp('AMQP URI of the upstream')}),
  exchange: textFlag('exchange', 'Upstream exchange (default: the name of the federated exchange)'),
  queue: textFlag('queue', 'Upstream queue (default: the name of the federated queue)'),
  'prefetch-count': prefetchFlag,
  'trust-user-id': Flags.boolean({summary: 'Keep the user-id property of messages'}),
  'max-hops': Flags.integer({
    min: 1,
    helpValue: '<count>',
    summary: 'For exchanges: maximum number of links that a message may cross (default: 1)',
  }),
  expires: Flags.integer({
    min: 1,
    helpValue: '<ms>',
    summary: "For exchanges: delete the link's queue on the upstream after this time without a connection",
  }),
  'message-ttl': Flags.integer({min: 0, helpValue: '<ms>', summary: "For exchanges: message TTL in the link's queue"}),
  'queue-type': textFlag('type', "For exchanges: type of the link's queue, classic or quorum", {
    options: ['classic', 'quorum'],
  }),
  'resource-cleanup-mode': textFlag('mode', "For exchanges: when to delete the link's queue, default or never", {
    options: ['default', 'never'],
  }),
  ...sharedSettings,
}

type ShovelFlags = InferredFlags<typeof shovelSettings> & {vhost: string}

const sides = ['src', 'dest'] as const

/** @throws UsageError (64) if the source or the destination has an empty name, or is the default exchange */
export function validateShovel(flags: ShovelFlags): void {
  for (const side of sides) {
    const [queue, exchange, address] = [`${side}-queue`, `${side}-exchange`, `${side}-address`] as const
    if (flags[exchange] === '' || flags[exchange] === 'amq.default')
      throw new UsageError(`use --${queue} instead of the default exchange`)
    const emptyFlag = [queue, address].find((name) => flags[name] === '')
    if (emptyFlag) throw new UsageError(`--${emptyFlag} must not be empty`)
  }
}

/** Builds a runtime parameter's value from the flags that `settings` defines. @throws ToolError (65) for a bad URI */
export function toLinkValue(env: NodeJS.ProcessEnv, settings: object, flags: Record<string, unknown>): JsonObject {
  const keys = Object.keys(settings).filter((key) => flags[key] !== undefined && flags[key] !== false)
  const read = (key: string) => (key.endsWith('uri') ? resolveUris(env, key, flags[key] as string[]) : flags[key])
  return Object.fromEntries(keys.map((key) => [key, read(key) as Json]))
}

/** Builds the value of a shovel's runtime parameter. Both URIs default to --vhost on the shovel's own broker. */
export const toShovelValue = (env: NodeJS.ProcessEnv, flags: ShovelFlags): JsonObject =>
  omitUndefined({
    'src-uri': toLocalUri(flags.vhost),
    'src-protocol': flags['src-address'] && 'amqp10',
    'dest-uri': toLocalUri(flags.vhost),
    'dest-protocol': flags['dest-address'] && 'amqp10',
    ...toLinkValue(env, shovelSettings, flags),
  })

/** A file or a variable may have one URI per line. Errors omit the URI, which may hold a password. */
function resolveUris(env: NodeJS.ProcessEnv, flag: string, values: readonly string[]): string | string[] {
  const {value, unresolved} = interpolate(env, values, '.', () => true, undefined)
  if (unresolved[0]) throw new ToolError(`--${flag}: ${unresolved[0].message}.`, 'dataError')
  const uris = (value as string[]).flatMap((text) => text.trim().split(/\s*\n\s*/))
  if (uris.some((uri) => !parseUri(uri) || /%(?![\da-f]{2})/i.test(uri)))
    throw new ToolError(
      `--${flag} must be an AMQP URI such as amqps://host:5671/vhost, with special characters in the user, password and virtual host percent-encoded. To read it from a file or a variable, write ${shellQuote(`\${file:PATH}`)} or ${shellQuote(`\${env:NAME}`)}.`,
      'dataError',
    )
  return uris.length === 1 ? (uris[0] as string) : uris
}
