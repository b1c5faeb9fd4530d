import {shellWord} from './shell_quote.js'

/** Whether a word looks like an option; `-`, `- x` and negative numbers do not. */
export const isOption = (word: string): boolean =>
  word.startsWith('-') && word !== '-' && !word.startsWith('- ') && !/^-\d/.test(word)

/** Returns the text that replaces a secret. The name says what the secret is, such as `password`. */
export type Hide = (name: string, secret: string) => string

const stars: Hide = () => '****'

const ofSecrets =
  /pass(?:w(?:or)?d|phrase|code)|pass$|pwd$|secret|token|credential|cookie|(?:private|api|access)[-_]?key/i
/** Names such as `password-file`, whose value is no secret itself. */
const aboutSecrets = /[-_](?:file|command|argv)$/i
const usualNames = ['password', 'passphrase', 'secret', 'token']

/** Whether an option, a member of JSON, a variable or a key holds a secret, going by its name, which may be misspelt. */
export const isSecretName = (name: string): boolean =>
  !aboutSecrets.test(name) &&
  (ofSecrets.test(name) || name.split(/[^a-z]+/i).some((part) => usualNames.some((usual) => isSlip(part, usual))))

/** Whether a word is a misspelling such as `pasword`: the same first letter, and nearly the same others in any order. */
function isSlip(word: string, meant: string): boolean {
  const surplus = [...word.toLowerCase()]
  if (surplus[0] !== meant[0]) return false
  let missing = 0
  for (const letter of meant) {
    const at = surplus.indexOf(letter)
    if (at === -1) missing++
    else surplus.splice(at, 1)
  }
  return missing + surplus.length <= meant.length / 4
}

/** The user and password in a URL, or in a text that was meant as one. */
const userinfo = /^(\s*[a-z][a-z0-9+.-]*:\/\/)?(.*)@/is
const ofUrls = /(?:ur[il]s?|proxy)$/i

/** Removes user and password from a URL. */
export const withoutUserinfo = (url: string): string => url.replace(userinfo, '$1').trim()

/**
 * Replaces the secrets in a text by `****`: the whole text if its name says so, user and password in a URL, the text after
 * `password=`, and all of these in JSON.
 *
 * @param name the option, member or key that has the text as its value
 * @param hide returns another text than `****`
 */
export function withoutSecrets(text: string, name = '', hide = stars): string {
  if (isSecretName(name)) return hide(name, text)
  if (name === 'via') return lineWithoutSecrets(text)
  if (/^\s*[[{"]/.test(text)) return jsonWithoutSecrets(text, hide)
  const [key = ''] = /^[\w.-]+(?==)/.exec(text) ?? []
  if (isSecretName(key)) return valueHidden(text, hide)
  // Each part is looked at once: an answer may be long, and an attacker may have written it.
  const withoutLogins = ofUrls.test(name)
    ? text.replace(userinfo, (_, start = '', found) => `${start}${hide(login, found)}@`)
    : text.replace(/[^\s"'<>]+/g, (part) => (part.includes('://') ? loginHidden(part, hide) : part))
  return withoutLogins.replace(/[^\s"'<>?&;,]+/g, (part) => valueHidden(part, hide))
}

/** What `Hide` is told of the part of a URL that logs in. */
export const login = 'user:password'

/** A password may contain a slash that should have been encoded. */
function loginHidden(piece: string, hide: Hide): string {
  const start = piece.indexOf('://') + 3
  const [authority = ''] = piece.slice(start).split(/[/?#]/, 1)
  const end = authority.includes(':') ? piece.lastIndexOf('@') : start + authority.lastIndexOf('@')
  return end <= start ? piece : `${piece.slice(0, start)}${hide(login, piece.slice(start, end))}${piece.slice(end)}`
}

/** Hides the text after the first `name=` whose name is that of a secret. */
function valueHidden(text: string, hide: Hide): string {
  for (const {0: found, 1: name = '', index} of text.matchAll(/(?<![\w.-])([\w.-]+)=/g)) {
    const start = index + found.length
    if (isSecretName(name)) return `${text.slice(0, start)}${hide(name, text.slice(start))}`
  }
  return text
}

/** A text in quotes, or without them if a shell has removed them. A colon follows the name of a member. */
const jsonToken = /(?:"(?:[^"\\]|\\.)*"?|'[^']*'?|[^\s"'[\]{},:]+(?::\/\/[^\s"'[\]{},]*)?)(\s*:)?|[[\]{}]/gs

/** The member of an object that a value belongs to. */
interface Member {
  name: string
  /** Its name, or that of a member around it, if that is the name of a secret. */
  secret: string | undefined
}

/** Keeps layout and numbers as they are. The JSON may be invalid: errors show it too. */
function jsonWithoutSecrets(json: string, hide: Hide): string {
  const isKey = /\bkty\b/.test(json)
  const isSecret = remembered((name) => isSecretName(name) || (isKey && /^(?:k|d|p|q|dp|dq|qi)$/.test(name)))
  const outer: Member[] = []
  let member: Member = {name: '', secret: undefined}
  let isValue = false
  const parts: string[] = []
  let end = 0
  // `replace` with a function takes ten times as long, and a body may have millions of tokens.
  for (const {0: token, 1: colon, index} of json.matchAll(jsonToken)) {
    const name: string | undefined =
      colon === undefined || isValue ? undefined : meaningOf(token.slice(0, -colon.length))
    isValue = name !== undefined
    if (token === '{' || token === '[') outer.push(member)
    else if (token === '}' || token === ']') member = outer.pop() ?? member
    else if (name !== undefined) {
      member = {name, secret: outer.at(-1)?.secret ?? (isSecret(name) ? name : undefined)}
    } else {
      parts.push(json.slice(end, index), valueWithoutSecrets(token, member, hide))
      end = index + token.length
    }
  }
  return parts.join('') + json.slice(end)
}

function remembered(test: (name: string) => boolean): typeof test {
  const known = new Map<string, boolean>()
  return (name) => {
    const is = known.get(name) ?? test(name)
    known.set(name, is)
    return is
  }
}

function valueWithoutSecrets(token: string, {name, secret}: Member, hide: Hide): string {
  if (/^(?:true|false|null)$/.test(token)) return token
  // Without one of these there is neither a URL with a password in it, nor `password=`, nor more JSON.
  if (secret === undefined && !/[@=[{\\]/.test(token)) return token
  const meaning = meaningOf(token)
  const [quote = ''] = /^["']/.exec(token) ?? []
  if (secret !== undefined) return `${quote}${hide(secret, meaning)}${quote}`
  const shown = withoutSecrets(meaning, name, hide)
  if (shown === meaning) return token
  return quote ? JSON.stringify(shown) : shown
}

function meaningOf(token: string): string {
  try {
    return `${JSON.parse(token)}`
  } catch {
    return token.replace(/^["']|["']$/g, '').replaceAll('\\', '')
  }
}

/** Programs whose option for a password has another name. */
const passwordOptions = new Map([
  ['sshpass', '-p'],
  ['plink', '-pw'],
])
const typedWord = /(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\.|[^\s'"\\])+/gs
const quoting = /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)/gs

/** Masks the command line of any program. A word may be a command line itself. */
export function wordsWithoutSecrets(words: readonly string[]): string[] {
  let option: string | undefined
  return words.map((word, at) => {
    const previous = words[at - 1] ?? ''
    if (previous === option || (isOption(previous) && !previous.includes('=') && isSecretName(previous))) {
      option = undefined
      return '****'
    }
    if (option !== undefined && word !== option && word.startsWith(option)) {
      const typed = option
      option = undefined
      return `${typed}****`
    }
    option = passwordOptions.get(word.split('/').at(-1) ?? '') ?? option
    const shown = withoutSecrets(word)
    return shown === word && /\s/.test(word) ? lineWithoutSecrets(word) : shown
  })
}

function lineWithoutSecrets(line: string): string {
  const typed = line.match(typedWord) ?? []
  if (typed.length < 2) return withoutSecrets(line)
  const words = typed.map((word) =>
    word.replace(quoting, (_, single, double, escaped) => single ?? double?.replace(/\\(.)/gs, '$1') ?? escaped),
  )
  const shown = wordsWithoutSecrets(words)
  let at = 0
  return line.replace(typedWord, (word) => {
    const without = shown[at] ?? ''
    if (without === words[at++]) return word
    return /\s/.test(without) ? shellWord(without) : without
  })
}
