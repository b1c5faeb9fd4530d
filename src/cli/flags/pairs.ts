import * as Flags from '@oclif/core/flags'
import {UsageError} from '../../lib/errors.js'
import {type Json, parseUserJson} from '../../lib/json.js'

/** An option that takes `name=value` and may be given again. */
export const pairsFlag = (summary: string) =>
  Flags.string({multiple: true, multipleNonGreedy: true, helpValue: '<name=value>', summary})

/** Options of the commands that create a queue or an exchange. */
export const declarationFlags = {
  transient: Flags.boolean({summary: 'Do not keep it when the broker restarts'}),
  'auto-delete': Flags.boolean({summary: 'Delete it when nothing uses it any more'}),
  argument: pairsFlag('Argument such as x-max-length=1000; JSON if it parses, else text; may be repeated'),
}

/**
 * Values by their names. A value is JSON if it parses, else text: `x-max-length=10` is a number, `note="10"` a text.
 * @throws UsageError (64) for a word without a `=`
 */
export async function parsePairs(option: string, words: readonly string[] = []): Promise<Record<string, Json>> {
  const pairs: [string, Json][] = []
  for (const word of words) {
    const at = word.indexOf('=')
    if (at < 1) throw new UsageError(`--${option} takes name=value, and not ${JSON.stringify(word)}`)
    const text = word.slice(at + 1)
    pairs.push([
      word.slice(0, at),
      await parseUserJson(text).then(
        (value) => value as Json,
        () => text,
      ),
    ])
  }
  return Object.fromEntries(pairs)
}
