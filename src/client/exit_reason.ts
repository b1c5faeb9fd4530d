/** A reason in plain words, such as `"failed to connect to source"`, has no message data. */
const plainText = /^"?[\w ]*"?$/
/** From 4.3.8 and 4.4.1, the API shows this for a shovel's reason that is not text. */
export const hiddenReason = 'internal error, see the node log'
/** These versions also show the reply text of an AMQP error by itself. */
const replyText = /^[A-Z_]+ - [^"]*$/
/**
 * Matches the start that cannot contain message data: Erlang tuples of atoms and numbers and, for an AMQP error, the
 * reply text (`NOT_FOUND - …`) or the atom that says why the channel exited.
 */
const safeStart =
  /^[\w,.'{}]*(?:(?<=(?:_close,\d+|internal_error,541|auth_failure),)(?:<<)?"(?:[A-Z_]+ - [^"]*|<[\d.]+>:\{*\w+))?/

/**
 * Cuts off the exit reason of a shovel or federation link before the first part that could be message data. The reason of
 * a crash has the arguments of the failed call, which can be the body and the headers of a message.
 */
export function withoutValues(reason: string): string {
  if (plainText.test(reason) || replyText.test(reason) || reason === hiddenReason) return reason
  const term = reason.replace(/\s*\n\s*/g, '')
  const [start = ''] = safeStart.exec(term) ?? []
  return start === term ? term : `${start}…`
}
