/** Encloses an argument in single quotes for a POSIX shell. */
export const shellQuote = (arg: string) => `'${arg.replaceAll("'", `'\\''`)}'`

/**
 * Joins arguments into a command line, quoting only where necessary. A leading `=` is quoted because zsh expands it.
 */
export const shellJoin = (argv: readonly string[]) =>
  argv.map((arg) => (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(arg) ? arg : shellQuote(arg))).join(' ')
