import * as Flags from '@oclif/core/flags'
import {parseAgeMs, parseDateMs} from '../../lib/dates.ts'
import type {Offset} from '../../operations/messages/stream/reader.ts'

/** Defines --offset, the place in a stream from which to read. */
export const offsetFlag = Flags.custom<Offset>({
  helpValue: '<offset>',
  async parse(text) {
    if (text === 'first') return text
    if (/^\d{1,15}$/.test(text)) return Number(text)
    const [ageMs, timeMs] = [parseAgeMs(text), parseDateMs(text)]
    if (ageMs) return {ageMs}
    if (timeMs !== undefined) return {timeMs}
    throw new Error("expected 'first', a number, a time such as '2026-12-24 18:00', or an age such as 2h")
  },
})
