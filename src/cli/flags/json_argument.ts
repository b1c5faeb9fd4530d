import * as Args from '@oclif/core/args'
import {nodeSupports} from '../../client/api/versions.ts'
import {rejectionError} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {prettyPrintAfter} from '../../lib/erlang/print.ts'
import {atom, Tuple} from '../../lib/erlang/term.ts'
import {ToolError} from '../../lib/errors.ts'
import type {Json, JsonObject} from '../../lib/json.ts'
import {DuplicateKey, parseUserJson} from '../../lib/user_json.ts'
import type {Io} from '../../output/io.ts'
import {JsonSource} from '../parser/json_source.ts'

const createArg = Args.custom<JsonSource>({parse: async (text) => new JsonSource(text)})

/** Defines a required argument that is JSON, `@FILE` or `@-`. */
export const jsonArg = (description: string) =>
  Object.assign(createArg({required: true, description: `${description}; @FILE reads a file, @- standard input`}), {
    isJson: true,
  })

const createDecodingError = () => rejectionError('JSON decoding error. Reason: badarg')

/**
 * Parses a JSON argument. A repeated key is refused, except in compatibility mode.
 *
 * @throws ToolError (69), in compatibility mode that of rabbitmqctl 3.10.8, which does not quote the value
 */
export const parseJsonArgument = (client: HttpClient, io: Io, {text}: JsonSource): Promise<Json> =>
  parseUserJson(text).catch(async (error: Error) => {
    if (!io.options.isCompatibilityMode) throw createDetailedError(text, error)
    const keptValue =
      error instanceof DuplicateKey && (await nodeSupports(client, 'firstJsonKeyWins')) ? 'first' : 'last'
    return parseUserJson(text, keptValue).catch(() => Promise.reject(createDecodingError()))
  })

/**
 * Parses an argument that must be a JSON object. Do not use it for secrets: in compatibility mode, the error for
 * invalid JSON quotes the text if the broker runs 3.11 or later, as rabbitmqctl does.
 *
 * @param subject a noun phrase, such as `The definition of a policy`
 * @throws ToolError (69) if the argument is not a valid JSON object
 */
export async function parseObjectArgument(
  client: HttpClient,
  io: Io,
  source: JsonSource,
  subject: string,
): Promise<JsonObject> {
  const value = await parseJsonArgument(client, io, source).catch(async (error) => {
    if (!io.options.isCompatibilityMode) throw error
    throw (await nodeSupports(client, 'cliQuotesInvalidJson')) ? createQuotingError(source.text) : createDecodingError()
  })
  if (value && Object.getPrototypeOf(value) === Object.prototype) return value as JsonObject
  throw rejectionError(`${subject} must be a JSON object`)
}

function createDetailedError(text: string, error: Error): ToolError {
  const hasLostQuotes = !/["\u201c]/.test(text) && /^\s*[[{]/.test(text)
  const advice = hasLostQuotes
    ? 'It has no double quotes, which the shell may have removed. Quote the whole argument, or put the JSON in a file and pass "@FILE" instead.'
    : 'To avoid shell quoting, put the JSON in a file, and pass "@FILE" instead.'
  const notes = error instanceof DuplicateKey ? [] : [advice]
  return new ToolError(`the value is not valid JSON: ${error.message}.`, 'unavailable', {notes})
}

function createQuotingError(text: string): ToolError {
  const prefix = 'Could not parse JSON document: '
  const reason = new Tuple([atom('error'), new Tuple([atom('failed_to_decode_json'), text])])
  return rejectionError(prefix + prettyPrintAfter(prefix, reason))
}
