import {type Connection, clientNameFields, getClientName} from '../../client/api/connections/index.ts'
import {type Column, column} from '../../output/columns.ts'

/**
 * The characters to percent-encode in a connection name, so that it passes through awk and xargs as one word. `%` and
 * the `>` of `->` are included so that the name can be decoded.
 */
const unsafeCharacters = /[%'"\\\s\p{Cc}]|(?<=-)>/gu

const escapeCharacter = (character: string) =>
  [...Buffer.from(character)].map((byte) => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`).join('')

/**
 * Encodes a connection name as a unique token without spaces: `10.0.0.5:50123->10.0.0.1:5672`. Lists print it instead
 * of the Erlang pid, which the API does not report.
 */
export const encodeConnectionName = (name: string): string =>
  name
    .split(' -> ')
    .map((part) => part.replace(unsafeCharacters, escapeCharacter))
    .join('->')

/** Reverses `encodeConnectionName`. A string with whitespace is already a name, and is returned unchanged. */
export const decodeConnectionName = (token: string): string =>
  /\s/.test(token)
    ? token
    : token
        .split('->')
        .map((part) =>
          part.replace(/(?:%[\dA-F]{2})+/g, (bytes) => Buffer.from(bytes.replaceAll('%', ''), 'hex').toString()),
        )
        .join(' -> ')

/** The name of a connection. --match tests every name that `close_connection` accepts. */
export const connectionNameColumn: Column<Connection> = {
  ...column(['name'], ({name}) => name),
  allNames: column(['name', ...clientNameFields], (connection) => {
    const {name} = connection
    return [name, encodeConnectionName(name), name.replace(/ -> .*/, ''), getClientName(connection) || name]
  }),
}
