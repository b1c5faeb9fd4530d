import {fromPcre, UnsupportedPattern} from '../../lib/erlang/pcre.js'
import {ToolError} from '../../lib/errors.js'

/**
 * Compiles a pattern as the broker would: it matches the bytes of a name, anywhere in the name. Patterns that JavaScript
 * cannot follow are rejected, so that none is misread.
 *
 * @throws ToolError (65) for a pattern that cannot be used
 */
export function compileBytePattern(pattern: string): (name: string) => boolean {
  try {
    const regexp = fromPcre(bytes(pattern))
    return (name) => regexp.test(bytes(name))
  } catch (cause) {
    throw new ToolError(`the pattern ${JSON.stringify(pattern)} cannot be used: ${getReason(cause)}.`, 'dataError', {
      cause,
    })
  }
}

/** Whether the broker would take a pattern. One that JavaScript cannot follow counts as right. */
export function isBytePattern(pattern: string): boolean {
  try {
    fromPcre(bytes(pattern))
    return true
  } catch (error) {
    return error instanceof UnsupportedPattern
  }
}

/** Returns a pattern that matches only this name, both in PCRE and in JavaScript. */
export const exactly = (name: string) => `${startingWith(name)}$`

/** Returns a pattern that matches the names with this prefix. */
export const startingWith = (prefix: string) => `^${prefix.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&')}`

/** ASCII, which nearly all names are, is its own bytes. */
const bytes = (text: string) => (/[\x80-\uffff]/.test(text) ? Buffer.from(text, 'utf8').toString('latin1') : text)

/** The message of JavaScript repeats the pattern before it names the problem. */
const getReason = (error: unknown) => (error as Error).message.split(': ').at(-1)
