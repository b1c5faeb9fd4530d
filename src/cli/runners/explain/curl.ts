import {randomUUID} from 'node:crypto'
import type {Credentials} from '../../../client/http/auth.js'
import type {RecordedRequest, Recorder} from '../../../client/http/recorder.js'
import {ToolError} from '../../../lib/errors.js'
import {redactSecrets} from '../../../lib/redact.js'
import {posixJoin, posixQuote} from '../../../lib/shell_quote.js'
import type {Redactor} from '../../../output/redactor.js'
import {escapeControlCharacters, escapeLineForTerminal} from '../../../output/terminal.js'
import type {CommandClass, CommandConfig} from '../../parser/load.js'
import {recordCommand} from './record.js'

/** In characters. Linux allows 128 kB for one argument. */
const maxArgumentLength = 30_000

/**
 * Prints the requests of a command as curl commands, and changes nothing.
 *
 * @throws the error of the command, or ToolError (64) if the command makes no requests
 */
export async function printCurl(Class: CommandClass, config: CommandConfig): Promise<void> {
  const {io} = config.context
  const {recorder, route, error} = await recordCommand(Class, config)
  io.print(formatScript(recorder, new SecretVariables(io.requestRedactor)).join(''))
  if (error) throw error
  if (route !== 'http') throw new ToolError(`${config.invocation.name} has no curl equivalent.`, 'usage')
}

function formatScript({requests, polledRequest}: Recorder, secrets: SecretVariables): string[] {
  // A GET before a change need not be repeated. Its response may have been 404, on which curl would fail.
  const isPrecondition = ({method}: RecordedRequest) =>
    method === 'GET' && requests.some((each) => each.method !== 'GET')
  const formatComment = (request: RecordedRequest) => `# already sent: GET ${request.endpoint.buildUrl(request)}\n`
  const lines = requests.map((request) =>
    isPrecondition(request) ? formatComment(request) : formatCurlCommand(request, secrets),
  )
  const last = polledRequest ? [`# repeat the last request until the response is as expected\n`] : []
  return [...secrets.comments, ...lines, ...last]
}

function formatCurlCommand(request: RecordedRequest, secrets: SecretVariables): string {
  const {method, headers = {}, body, endpoint, credentials} = request
  const isLong = body !== undefined && body.length > maxArgumentLength
  const args = [
    'curl -sS --fail-with-body -g --path-as-is',
    ...formatTransportFlags(request, secrets),
    secrets.formatAuthFlag(credentials),
    ...(method === 'GET' ? [] : [`-X ${method}`]),
    ...Object.entries(headers).map(([name, value]) => `-H ${quoteHeader(`${name}: ${value}`)}`),
    ...(body === undefined
      ? []
      : ["-H 'content-type: application/json'", `--data-binary ${isLong ? '@-' : secrets.substitute(body, true)}`]),
    secrets.substitute(endpoint.buildUrl(request), true, 'percent-encoded'),
    ...(isLong ? [`<<END_OF_BODY\n${secrets.substitute(body, false)}\nEND_OF_BODY`] : []),
  ]
  return `${args.join(' ')}\n`
}

/** The flags for the proxy and for TLS. */
function formatTransportFlags({endpoint: {target}}: RecordedRequest, secrets: SecretVariables): string[] {
  const {proxy, files} = target
  const args = [proxy ? `-x ${posixJoin([proxy.url.origin])}` : "--noproxy '*'"]
  if (proxy?.authorization)
    args.push(`--proxy-user ${secrets.quoteVariable('PROXY_USER', 'user:password for the proxy')}`)
  for (const name of ['cacert', 'cert', 'key'] as const)
    if (files?.[name]) args.push(`--${name} ${quoteArgument(files[name].value)}`)
  if (files?.passphrase)
    args.push(`--pass ${secrets.quoteVariable('RMQCTL_KEY_PASSPHRASE', 'the passphrase of the key')}`)
  if (files?.insecure) args.push('-k')
  return args
}

/** Replaces secrets with shell variables, and describes each variable in a comment. */
class SecretVariables {
  readonly #variables = new Map<string, {name: string; what: string}>()

  constructor(private readonly redactor: Redactor) {}

  get comments(): string[] {
    return [...this.#variables.values()].map(({name, what: description}) => `# ${name}: ${description}\n`)
  }

  /** Only the default password, `guest`, is shown. */
  formatAuthFlag(credentials: Credentials): string {
    if ('token' in credentials) return `-H "Authorization: Bearer ${this.#variable('RMQCTL_TOKEN', 'the token')}"`
    const {username, password} = credentials
    if (username === 'guest' && password === 'guest') return '-u guest:guest'
    const description = `the password of ${escapeControlCharacters(JSON.stringify(username))}`
    return `-u ${quoteArgument(`${username}:`)}"${this.#variable('RMQCTL_PASSWORD', description)}"`
  }

  quoteVariable(name: string, description: string): string {
    return `"${this.#variable(name, description)}"`
  }

  /** Formats JSON or a URL as a shell argument, or as the text of a here-document. */
  substitute(json: string, isArgument: boolean, notation = 'escaped as in a JSON string'): string {
    const delimiter = randomUUID()
    const toPlaceholder = (name: string, secret: string) =>
      `${delimiter}${this.#variable('RMQCTL_SECRET', `${name}, ${notation}`, secret)}${delimiter}`
    // The hash may come from the broker, so that the user cannot know it.
    const redacted = redactSecrets(json, '', (name, secret) =>
      name === 'password_hash' ? secret : toPlaceholder(name, secret),
    )
    const parts = escapeControlCharacters(this.redactor.text(redacted, toPlaceholder)).split(delimiter)
    // Every second part is a variable.
    const quote = isArgument ? posixQuote : (text: string) => text.replace(/[\\$`]/g, '\\$&')
    return parts.map((part, index) => (index % 2 === 0 ? quote(part) : isArgument ? `"${part}"` : part)).join('')
  }

  #variable(prefix: string, description: string, secret = ''): string {
    const key = `${description}\0${secret}`
    const taken = [...this.#variables.values()].filter(({name}) => name.startsWith(prefix)).length
    const {name} = this.#variables.get(key) ?? {name: taken === 0 ? prefix : `${prefix}_${taken + 1}`}
    this.#variables.set(key, {name, what: description})
    return `$${name}`
  }
}

/** Quotes an argument, and escapes control characters. */
const quoteArgument = (arg: string) =>
  escapeLineForTerminal(arg) === arg ? posixQuote(arg) : quoteBytes(Buffer.from(arg))

/** Quotes a header, whose characters up to U+00FF are its bytes. */
const quoteHeader = (header: string) =>
  /^[\x20-\x7e]*$/.test(header) ? posixQuote(header) : quoteBytes(Buffer.from(header, 'latin1'))

/** Writes bytes as bash and zsh read them: `$'\\x1b'`. */
const quoteBytes = (bytes: Buffer) =>
  `$'${bytes.toString('latin1').replace(/[^\w .:,/@-]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)}'`
