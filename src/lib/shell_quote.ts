/** Encloses an argument in single quotes for a POSIX shell. */
export const posixQuote = (arg: string) => `'${arg.replaceAll("'", `'\\''`)}'`

/** Joins arguments for a POSIX shell, quoting only where necessary. A leading `=` is quoted because zsh expands it. */
export const posixJoin = (argv: readonly string[]) =>
  argv.map((arg) => (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(arg) ? arg : posixQuote(arg))).join(' ')

/** Quotes an argument of a command line that the user may paste into a shell of this platform. */
export const shellQuote = (arg: string) => (process.platform === 'win32' ? windowsQuote(arg) : posixQuote(arg))

/** Joins arguments for a shell of this platform, quoting only where necessary. */
export const shellJoin = (argv: readonly string[]) =>
  process.platform === 'win32'
    ? argv.map((arg) => (/^[\w+:./-][\w@+=:./-]*$/.test(arg) ? arg : windowsQuote(arg))).join(' ')
    : posixJoin(argv)

/** Matches what cmd or PowerShell interprets within double quotes. PowerShell takes typographic quotes for plain ones. */
const expansionPattern = /\$(?![|)]|$)|[%`\r\n\u201c-\u201e]|\\("|$)/

/**
 * Quotes an argument on Windows, so that a name from the broker cannot run a command in either cmd or PowerShell. Uses
 * double quotes, unless a shell would expand something inside them, such as `$` or `%`. It then uses single quotes, which
 * work only in PowerShell: cmd leaves them in the argument, which rmqctl rejects. If the argument could also break out of
 * those, as with `&` or `|`, returns `"<cannot be quoted>"`.
 */
function windowsQuote(arg: string): string {
  if (!expansionPattern.test(arg)) return `"${arg.replaceAll('"', '""')}"`
  return /[&|<>"\r\n\u2018-\u201b]|%.*:.*%/.test(arg) ? '"<cannot be quoted>"' : `'${arg.replaceAll("'", "''")}'`
}

/** Converts the single quotes of a fixed example, such as `--match '.*'`, to the quotes of this platform's shell. */
export const adaptQuotes = (example: string) => example.replaceAll(/'([^']*)'/g, (_, arg) => shellQuote(arg))
