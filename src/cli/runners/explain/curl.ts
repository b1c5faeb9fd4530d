import {randomUUID} from 'node:crypto'
import type {Credentials} from '../../../client/http/options.js'
import type {RecordedRequest, Recorder} from '../../../client/http/recorder.js'
import {ToolError} from '../../../lib/errors.js'
import {redactSecrets} from '../../../lib/redact.js'
import {shellJoin, shellQuote} from '../../../lib/shell_quote.js'
import type {Redactor} from '../../../output/redactor.js'
import {escapeInQuotes, escapeLineForTerminal} from '../../../output/terminal.js'
import type {CommandClass, CommandConfig} from '../../parser/load.js'
import {recordCommand} from './record.js'

/** In characters. Linux allows 128 kB for one argument. */
const longestArgument = 30_000

/**
 * Prints the requests of a command as curl commands, and changes nothing.
 *
 * @throws the error of the command, or ToolError (64) if the command makes no requests
 */
export async function printCurl(Class: CommandClass, config: CommandConfig): Promise<void> {
  const {io} = config.context
  const {recorder, route, error} = await recordCommand(Class, config)
  io.print(linesOf(recorder, new Secrets(io.redactor)).join(''))
  if (error) throw error
  if (route !== 'http')
    throw new ToolError(`${config.invocation.name} makes no requests that curl could make.`, 'usage')
}

function linesOf({requests, polledRequest}: Recorder, secrets: Secrets): string[] {
  // A question before a change need not be asked again. Its answer may have been 404, on which curl would fail.
  const isDecided = ({method}: RecordedRequest) => method === 'GET' && requests.some((each) => each.method !== 'GET')
  const remark = (request: RecordedRequest) => `# asked: GET ${request.endpoint.buildUrl(request)}\n`
  const lines = requests.map((request) => (isDecided(request) ? remark(request) : lineOf(request, secrets)))
  const last = polledRequest ? [`# repeat the last request until the answer is as expected\n`] : []
  return [...secrets.remarks, ...lines, ...last]
}

function lineOf(request: RecordedRequest, secrets: Secrets): string {
  const {method, headers = {}, body, endpoint, credentials} = request
  const isLong = body !== undefined && body.length > longestArgument
  const words = [
    'curl -sS --fail-with-body -g --path-as-is',
    ...transport(request, secrets),
    secrets.login(credentials),
    ...(method === 'GET' ? [] : [`-X ${method}`]),
    ...Object.entries(headers).map(([name, value]) => `-H ${quotedHeader(`${name}: ${value}`)}`),
    ...(body === undefined
      ? []
      : ["-H 'content-type: application/json'", `--data-binary ${isLong ? '@-' : secrets.within(body, true)}`]),
    secrets.within(endpoint.buildUrl(request), true, 'percent-encoded'),
    ...(isLong ? [`<<END_OF_BODY\n${secrets.within(body, false)}\nEND_OF_BODY`] : []),
  ]
  return `${words.join(' ')}\n`
}

/** Options for the proxy and for TLS. */
function transport({endpoint: {target}}: RecordedRequest, secrets: Secrets): string[] {
  const {proxy, files} = target
  return [
    ...(proxy ? [`-x ${shellJoin([proxy.url.origin])}`] : ["--noproxy '*'"]),
    ...(proxy?.authorization ? [`--proxy-user ${secrets.named('PROXY_USER', 'user:password for the proxy')}`] : []),
    ...(files?.cacert ? [`--cacert ${quoted(files.cacert.value)}`] : []),
    ...(files?.cert ? [`--cert ${quoted(files.cert.value)}`] : []),
    ...(files?.key ? [`--key ${quoted(files.key.value)}`] : []),
    ...(files?.passphrase ? [`--pass ${secrets.named('RMQCTL_KEY_PASSPHRASE', 'the passphrase of the key')}`] : []),
    ...(files?.insecure ? ['-k'] : []),
  ]
}

/** Replaces secrets by variables of the shell, and says in a comment which secret belongs in each. */
class Secrets {
  readonly #variables = new Map<string, {name: string; what: string}>()

  constructor(private readonly redactor: Redactor) {}

  get remarks(): string[] {
    return [...this.#variables.values()].map(({name, what}) => `# ${name}: ${what}\n`)
  }

  /** The option that logs in. Only the default password, `guest`, is shown. */
  login(login: Credentials): string {
    if ('token' in login) return `-H "Authorization: Bearer ${this.#variable('RMQCTL_TOKEN', 'the token')}"`
    const {username, password} = login
    if (username === 'guest' && password === 'guest') return '-u guest:guest'
    const what = `the password of ${escapeInQuotes(JSON.stringify(username))}`
    return `-u ${quoted(`${username}:`)}"${this.#variable('RMQCTL_PASSWORD', what)}"`
  }

  named(name: string, what: string): string {
    return `"${this.#variable(name, what)}"`
  }

  /** Writes JSON or a URL as a word, or as the text of a here-document. */
  within(json: string, isWord: boolean, notation = 'as it stands in quotes in JSON'): string {
    const mark = randomUUID()
    const marked = (name: string, secret: string) =>
      `${mark}${this.#variable('RMQCTL_SECRET', `${name}, ${notation}`, secret)}${mark}`
    // The hash may come from the broker, so that the user cannot know it.
    const named = redactSecrets(json, '', (name, secret) => (name === 'password_hash' ? secret : marked(name, secret)))
    const parts = escapeInQuotes(this.redactor.text(named, marked)).split(mark)
    // Every second part is a variable.
    const quote = isWord ? shellQuote : (text: string) => text.replace(/[\\$`]/g, '\\$&')
    return parts.map((part, at) => (at % 2 === 0 ? quote(part) : isWord ? `"${part}"` : part)).join('')
  }

  #variable(prefix: string, what: string, secret = ''): string {
    const key = `${what}\0${secret}`
    const taken = [...this.#variables.values()].filter(({name}) => name.startsWith(prefix)).length
    const {name} = this.#variables.get(key) ?? {name: taken === 0 ? prefix : `${prefix}_${taken + 1}`}
    this.#variables.set(key, {name, what})
    return `$${name}`
  }
}

/** Quotes a word, and escapes control characters. */
const quoted = (word: string) =>
  escapeLineForTerminal(word) === word ? shellQuote(word) : quotedBytes(Buffer.from(word))

/** Quotes a header, whose characters up to U+00FF are its bytes. */
const quotedHeader = (header: string) =>
  /^[\x20-\x7e]*$/.test(header) ? shellQuote(header) : quotedBytes(Buffer.from(header, 'latin1'))

/** Writes bytes as bash and zsh read them: `$'\\x1b'`. */
const quotedBytes = (bytes: Buffer) =>
  `$'${bytes.toString('latin1').replace(/[^\w .:,/@-]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)}'`
