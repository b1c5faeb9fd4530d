/** Matches an exit reason that a plugin has written as plain text, such as `"failed to connect to source"`. */
const plainText = /^"?[\w ]*"?$/
/**
 * Matches the start of an exit reason that cannot contain message data: tuples of atoms and numbers and, for an AMQP
 * error, its reply text or the atom with which the channel has exited.
 */
const safeStart =
  /^[\w,.'{}]*(?:(?<=(?:_close,\d+|internal_error,541|auth_failure),)(?:<<)?"(?:[A-Z_]+ - [^"]*|<[\d.]+>:\{*\w+))?/

/**
 * Cuts off the exit reason of a shovel or federation link before the first part that could be message data. The reason of
 * a crash has the arguments of the failed call, which can be the body and the headers of a message.
 */
export function withoutValues(reason: string): string {
  if (plainText.test(reason)) return reason
  const term = reason.replace(/\s*\n\s*/g, '')
  const [start = ''] = safeStart.exec(term) ?? []
  return start === term ? term : `${start}…`
}
