import {brotliCompressSync, brotliDecompressSync, constants} from 'node:zlib'
import {isPlain} from '../../client/api/parameters.ts'
import {isObject, type Json, type JsonObject, parse, stringify} from '../../lib/json.ts'
import {hasOnlyFields} from './journal_schema.ts'

// From 4.4.1 on, a global parameter has at most 128 KiB by default. The broker measures the Erlang term, which can be three
// times as large as its JSON.
const maxPlainLength = 32 * 1024

/** Leaves room for the fields that a run adds to its journal. */
const maxInitialLength = 112 * 1024

/** Any policymaker can write a journal, and a small one could otherwise exhaust the memory. */
const maxOutputLength = 64 * 1024 * 1024

/** Converts a journal to the value of its parameter. A large one becomes `{vhost, compressed}`: Brotli in Base64. */
export function encodeJournal(journal: JsonObject & {vhost: string}): JsonObject {
  const json = Buffer.from(stringify(journal))
  if (json.length <= maxPlainLength) return journal
  const compressed = brotliCompressSync(json, {params: {[constants.BROTLI_PARAM_QUALITY]: 5}})
  return {vhost: journal.vhost, compressed: compressed.toString('base64')}
}

/** Reverses `encodeJournal`, without validating the journal. A value that cannot be decoded is returned unchanged. */
export function decodeJournal(value: JsonObject): JsonObject {
  if (typeof value.compressed !== 'string' || !hasOnlyFields(value, ['vhost', 'compressed'])) return value
  try {
    const journal: Json = parse(
      String(brotliDecompressSync(Buffer.from(value.compressed, 'base64'), {maxOutputLength})),
    )
    return isObject(journal) && journal.vhost === value.vhost && isPlain(journal) ? journal : value
  } catch {
    return value
  }
}

/** Whether a new journal will stay within the default limit of a global parameter. */
export const fitsParameter = (journal: JsonObject & {vhost: string}): boolean =>
  String(encodeJournal(journal).compressed ?? '').length <= maxInitialLength
