import {escapes as erlangEscapes} from './text.js'

const escapes: Readonly<Record<string, string>> = {...erlangEscapes, '\0': '\\0', '\u0007': '\\a', '\ufeff': '\\uFEFF'}

const isGraphic = (code: number) => (code >= 32 && code <= 126) || (code >= 160 && code !== 0xfffe && code !== 0xffff)

const isControl = (code: number) => (code >= 7 && code <= 13) || code === 27

/** Elixir prints a binary as a string if all of its characters are printable. */
export function isPrintable(character: string): boolean {
  const code = character.codePointAt(0) ?? 0
  return isGraphic(code) || isControl(code) || code === 127
}

/** Elixir prints a list of integers as a charlist if all of them pass this test. */
export const isAsciiPrintable = (code: number) => (code >= 32 && code <= 126) || isControl(code)

/** Wrapped in a function, because V8 is slow to compile this pattern. */
const isIdentifier = (text: string) => /^[\p{ID_Start}_][\p{ID_Continue}@]*[?!]?$/u.test(text)

const operators = new Set(
  String.raw`! @ . + - * / < > | & ^ = % != .. ++ -- -> ** <- <> <~ <= >= |> || && ~> =~ == \\ {} !== ... +++ --- <<< <<~
  <~> >>> ||| &&& ~>> === %{} <<>> ..//`.split(/\s+/),
)

/** Formats the name of an atom, with quotes if Elixir requires them. */
export function formatAtomName(name: string): string {
  const isBare = operators.has(name) || (isIdentifier(name) && name === name.normalize('NFKC'))
  return isBare ? name : `"${escapeString(name, '"')}"`
}

/** Escapes the content of an Elixir literal that is delimited by `quote`. */
export const escapeString = (text: string, quote: string) =>
  text.replace(/#\{|./gsu, (part) => {
    if (part === '#{') return '\\#{'
    return part === quote ? `\\${quote}` : (escapes[part] ?? escapeCharacter(part))
  })

function escapeCharacter(character: string): string {
  const code = character.codePointAt(0) ?? 0
  if (isGraphic(code)) return character
  const hex = code.toString(16).toUpperCase()
  return code < 256 ? `\\x${hex.padStart(2, '0')}` : `\\x{${hex.padStart(4, '0')}}`
}
