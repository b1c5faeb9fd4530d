import {escapes as erlangEscapes} from './text.ts'

const escapes: Readonly<Record<string, string>> = {...erlangEscapes, '\0': '\\0', '\u0007': '\\a', '\ufeff': '\\uFEFF'}

const isGraphic = (code: number) => (code >= 32 && code <= 126) || (code >= 160 && code !== 0xfffe && code !== 0xffff)

const isControl = (code: number) => (code >= 7 && code <= 13) || code === 27

/** Whether Elixir treats a character as printable. It prints a binary as a string if all of its characters are. */
export function isElixirPrintable(character: string): boolean {
  const code = character.codePointAt(0) ?? 0
  return isGraphic(code) || isControl(code) || code === 127
}

/** Whether a character may appear in an Elixir charlist. A list with any other integer is printed as numbers. */
export const isAsciiPrintable = (code: number) => (code >= 32 && code <= 126) || isControl(code)

/** The pattern is not a module-level constant, because compiling it would slow down startup. */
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
