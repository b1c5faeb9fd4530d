import * as overview from '../../client/api/overview.js'
import type {HttpClient} from '../../client/http/client.js'
import {prettyPrintAfter} from '../../lib/erlang/print.js'
import {atom, Tuple} from '../../lib/erlang/term.js'
import {ToolError} from '../../lib/errors.js'
import {isTooDeep, type Json, type JsonObject, parseUserJson} from '../../lib/json.js'
import type {Io} from '../../output/io.js'

const jsonError = (message: string) => new ToolError(message, 'unavailable', {layout: 'block'})
const decodingError = () => jsonError('JSON decoding error. Reason: badarg')

/**
 * Reads a JSON value from the command line. The original's error is that of 3.10.8, which does not quote the value.
 * @throws ToolError (69)
 */
export async function parseJsonArgument(io: Io, text: string): Promise<Json> {
  try {
    return (await parseUserJson(text)) as Json
  } catch {
    throw io.options.isCompatibilityMode ? decodingError() : await explainedError(text)
  }
}

/**
 * Reads a JSON object from the command line. Not for secrets: from 4.0 on, the error quotes the text.
 *
 * @param what a noun with its article, such as `The definition of a policy`
 * @throws ToolError (69) with the text of the broker's release
 */
export async function parseObjectArgument(client: HttpClient, io: Io, text: string, what: string): Promise<JsonObject> {
  const value = await parseJsonArgument(io, text).catch(async (error) => {
    if (!io.options.isCompatibilityMode) throw error
    throw (await overview.getMajorVersion(client)) < 4 ? decodingError() : quotingError(text)
  })
  if (value && Object.getPrototypeOf(value) === Object.prototype) return value as JsonObject
  throw jsonError(`${what} must be a JSON object`)
}

/** For people: where the text stops being JSON, and how to write it. */
async function explainedError(text: string): Promise<ToolError> {
  const advice = `Names and texts need double quotes, and the shell needs single quotes around all: '{"max-length":1000}'`
  return new ToolError(`the value is not valid JSON: ${await findFault(text)}.\n${advice}`, 'unavailable')
}

/** Quotes at most a few characters, since the value may be secret. JSON.parse would quote more, and not name the place. */
async function findFault(text: string): Promise<string> {
  if (isTooDeep(text)) return 'it is nested too deeply'
  const {parse} = await import('lossless-json')
  try {
    parse(text, undefined, {onDuplicateKey: ({newValue}) => newValue})
    return 'it cannot be read'
  } catch (error) {
    return (error as Error).message.replace(/at position (\d+)$/, (_, at) => `at character ${Number(at) + 1}`)
  }
}

function quotingError(text: string): ToolError {
  const start = 'Could not parse JSON document: '
  const reason = new Tuple([atom('error'), new Tuple([atom('failed_to_decode_json'), text])])
  return jsonError(start + prettyPrintAfter(start, reason))
}
