import {posixQuote} from './shell_quote.ts'

/** Whether an argument looks like a flag. `-`, `- x` and negative numbers do not. */
export const isFlag = (arg: string): boolean =>
  arg.startsWith('-') && arg !== '-' && !arg.startsWith('- ') && !/^-\d/.test(arg)

/** Returns the replacement for a secret. `name` identifies the secret, such as `password`. */
type SecretReplacer = (name: string, secret: string) => string

const defaultReplacer: SecretReplacer = () => '****'

const secretNamePattern =
  /pass(?:w(?:or)?d|phrase|code)|pass$|pwd$|secret|token|credential|cookie|(?:private|api|access)[-_]?key|http[-_]?header/i
/** Matches names such as `password-file`, whose value is not itself a secret. */
const nonSecretSuffixPattern = /[-_](?:file|command|argv)$|kube[-_]secret$/i
const commonSecretNames = ['password', 'passphrase', 'secret', 'token']

/** Whether the name of a flag, field, variable or config key indicates a secret. Tolerates misspellings. */
export const isSecretName = (name: string): boolean =>
  !nonSecretSuffixPattern.test(name) &&
  (secretNamePattern.test(name) ||
    name.split(/[^a-z]+/i).some((part) => commonSecretNames.some((secretName) => hasSimilarLetters(part, secretName))))

/** Detects misspellings such as `pasword`: the same first letter, and nearly the same letters in any order. */
function hasSimilarLetters(candidate: string, expected: string): boolean {
  const extraLetters = [...candidate.toLowerCase()]
  if (extraLetters[0] !== expected[0]) return false
  let missingCount = 0
  for (const letter of expected) {
    const index = extraLetters.indexOf(letter)
    if (index === -1) missingCount++
    else extraLetters.splice(index, 1)
  }
  return missingCount + extraLetters.length <= expected.length / 4
}

/** Matches the userinfo of a URL, even a malformed one. */
const userinfoPattern = /^(\s*[a-z][a-z0-9+.-]*:\/\/)?(.*)@/is
const urlNamePattern = /(?:ur[il]s?|proxy)$/i

/** Removes the username and password from a URL. */
export const stripUserinfo = (url: string): string => url.replace(userinfoPattern, '$1').trim()

/**
 * Replaces secrets with `****`: the whole text if `name` indicates a secret, the userinfo of URLs, the value after
 * `password=` and similar names, and all of these inside JSON.
 *
 * @param name the flag, field or key whose value the text is
 * @param replacer produces a replacement other than `****`
 */
export function redactSecrets(text: string, name = '', replacer = defaultReplacer): string {
  if (isSecretName(name)) return replacer(name, text)
  // A bastion takes no password, but a user may try one.
  if (/^(--)?ssh$/.test(name)) return text.replace(/:.*@/s, ':****@')
  if (name === 'via') return redactCommandLine(text)
  if (/^\s*[[{"]/.test(text)) return redactJson(text, replacer)
  const [key = ''] = /^[\w.-]+(?==)/.exec(text) ?? []
  if (isSecretName(key)) return redactAssignment(text, replacer)
  // Each part is scanned only once, because a response may be long and controlled by an attacker.
  const redacted = urlNamePattern.test(name)
    ? text.replace(userinfoPattern, (_, scheme = '', userinfo) => `${scheme}${replacer(userinfoSecretName, userinfo)}@`)
    : text.replace(/[^\s"'<>]+/g, (part) => (part.includes('://') ? redactUserinfo(part, replacer) : part))
  return redacted.replace(/[^\s"'<>?&;,]+/g, (part) => redactAssignment(part, replacer))
}

/** Like `redactSecrets`, but removes the userinfo and the query of each URL, as the banners of rabbitmqctl 4.3.7 do. */
export const redactForBanner = (text: string): string =>
  redactSecrets(text).replace(/:\/\/[^\s"]*/g, (url) => url.replace(/\?.*/, '').replace(/^:\/\/[^/#]*@/, '://'))

/** The `name` argument that a `SecretReplacer` receives when the secret is the credentials before the `@` of a URL. */
export const userinfoSecretName = 'user:password'

/** Redacts the userinfo of a URL, even if its password contains an unencoded slash. */
function redactUserinfo(url: string, replacer: SecretReplacer): string {
  const start = url.indexOf('://') + 3
  const [authority = ''] = url.slice(start).split(/[/?#]/, 1)
  const end = authority.includes(':') ? url.lastIndexOf('@') : start + authority.lastIndexOf('@')
  return end <= start
    ? url
    : `${url.slice(0, start)}${replacer(userinfoSecretName, url.slice(start, end))}${url.slice(end)}`
}

function redactAssignment(text: string, replacer: SecretReplacer): string {
  for (const {0: match, 1: name = '', index} of text.matchAll(/(?<![\w.-])([\w.-]+)=/g)) {
    const start = index + match.length
    if (isSecretName(name)) return `${text.slice(0, start)}${replacer(name, text.slice(start))}`
  }
  return text
}

/** Matches a bracket, or a scalar even if a shell has removed its quotes. Group 1 is the colon after a name. */
const jsonTokenPattern = /(?:"(?:[^"\\]|\\.)*"?|'[^']*'?|[^\s"'[\]{},:]+(?::\/\/[^\s"'[\]{},]*)?)(\s*:)?|[[\]{}]/gs

interface JsonField {
  name: string
  /** The name, such as `password`, that marks the value as a secret: that of its own field or of an enclosing one. */
  secretName: string | undefined
}

/** Preserves whitespace and number formatting. Accepts invalid JSON, because error messages show that too. */
function redactJson(json: string, replacer: SecretReplacer): string {
  const tracker = new JsonFieldTracker(/\bkty\b/.test(json))
  const parts: string[] = []
  let end = 0
  // `replace` with a callback is ten times slower, and a body may have millions of tokens.
  for (const {0: token, 1: colon, index} of json.matchAll(jsonTokenPattern)) {
    const field = tracker.read(token, colon)
    if (!field) continue
    parts.push(json.slice(end, index), redactJsonValue(token, field, replacer))
    end = index + token.length
  }
  return parts.join('') + json.slice(end)
}

/** Follows the tokens of a JSON text, to tell which field each value belongs to. */
class JsonFieldTracker {
  readonly #ancestors: JsonField[] = []
  readonly #isSecretByName = new Map<string, boolean>()
  #field: JsonField = {name: '', secretName: undefined}
  #followsName = false
  readonly isJwk: boolean

  /** @param isJwk whether the text may contain a JSON Web Key (RFC 7518), whose fields such as `d` are secrets */
  constructor(isJwk: boolean) {
    this.isJwk = isJwk
  }

  /** Returns the field of a value, or `undefined` for a bracket or a name. `colon` includes preceding whitespace. */
  read(token: string, colon: string | undefined): JsonField | undefined {
    const isName = colon !== undefined && !this.#followsName
    this.#followsName = isName
    if (token === '{' || token === '[') this.#ancestors.push(this.#field)
    else if (token === '}' || token === ']') this.#field = this.#ancestors.pop() ?? this.#field
    else if (isName) this.#startField(decodeToken(token.slice(0, -colon.length)))
    else return this.#field
    return undefined
  }

  #startField(name: string): void {
    const enclosingSecretName = this.#ancestors.at(-1)?.secretName
    this.#field = {name, secretName: enclosingSecretName ?? (this.#isSecret(name) ? name : undefined)}
  }

  #isSecret(name: string): boolean {
    const isSecret = () => isSecretName(name) || (this.isJwk && /^(?:k|d|p|q|dp|dq|qi)$/.test(name))
    return this.#isSecretByName.getOrInsertComputed(name, isSecret)
  }
}

function redactJsonValue(token: string, {name, secretName}: JsonField, replacer: SecretReplacer): string {
  if (/^(?:true|false|null)$/.test(token)) return token
  // Without one of these characters, the token contains no userinfo, no `password=` and no nested JSON.
  if (secretName === undefined && !/[@=[{\\]/.test(token)) return token
  const value = decodeToken(token)
  const [quote = ''] = /^["']/.exec(token) ?? []
  if (secretName !== undefined) return `${quote}${replacer(secretName, value)}${quote}`
  const redacted = redactSecrets(value, name, replacer)
  if (redacted === value) return token
  return quote ? JSON.stringify(redacted) : redacted
}

function decodeToken(token: string): string {
  try {
    return `${JSON.parse(token)}`
  } catch {
    return token.replace(/^["']|["']$/g, '').replaceAll('\\', '')
  }
}

/** The flags that take a password although their names do not suggest a secret, by program, as in `sshpass -p`. */
const passwordFlags = new Map([
  ['sshpass', '-p'],
  ['plink', '-pw'],
])
const shellTokenPattern = /(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\.|[^\s'"\\])+/gs
const quotingPattern = /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)/gs

/** Redacts the secrets in the arguments of any program. An argument may itself be a command line. */
export function redactArgv(argv: readonly string[]): string[] {
  let passwordFlag: string | undefined
  return argv.map((arg, index) => {
    const previous = argv[index - 1] ?? ''
    if (previous === passwordFlag || (isFlag(previous) && !previous.includes('=') && isSecretName(previous))) {
      passwordFlag = undefined
      return '****'
    }
    if (passwordFlag !== undefined && arg !== passwordFlag && arg.startsWith(passwordFlag)) {
      const flag = passwordFlag
      passwordFlag = undefined
      return `${flag}****`
    }
    passwordFlag = passwordFlags.get(toProgramName(arg)) ?? passwordFlag
    const redacted = redactSecrets(arg)
    return redacted === arg && /\s/.test(arg) ? redactCommandLine(arg) : redacted
  })
}

function redactCommandLine(line: string): string {
  const tokens = line.match(shellTokenPattern) ?? []
  if (tokens.length < 2) return redactSecrets(line)
  const argv = tokens.map((arg) =>
    process.platform === 'win32'
      ? arg.replace(/'([^']*)'|"([^"]*)"/g, '$1$2')
      : arg.replace(
          quotingPattern,
          (_, single, double, escaped) => single ?? double?.replace(/\\(.)/gs, '$1') ?? escaped,
        ),
  )
  const redacted = redactArgv(argv)
  let index = 0
  return line.replace(shellTokenPattern, (arg) => {
    const redactedArg = redacted[index] ?? ''
    if (redactedArg === argv[index++]) return arg
    return /\s/.test(redactedArg) ? posixQuote(redactedArg) : redactedArg
  })
}

/** Returns the name of a program from its path on any platform: `ssh` for `/usr/bin/ssh` and `C:\bin\SSH.exe`. */
export const toProgramName = (path: string): string =>
  (path.split(/[/\\]/).at(-1) ?? '').toLowerCase().replace(/\.(exe|cmd|bat)$/, '')
