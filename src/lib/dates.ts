/** Parses a date with an optional time, by default in the local time zone. Returns milliseconds since the epoch. */
export function parseDateMs(text: string): number | undefined {
  // `Date` takes 30 February for a day in March.
  if (!/^\d{4}-\d\d-\d\d/.test(text) || new Date(text.slice(0, 10)).getUTCDate() !== Number(text.slice(8, 10)))
    return undefined
  const time = Date.parse(text.length === 10 ? `${text} 00:00` : text)
  return Number.isNaN(time) ? undefined : time
}

const unitSeconds = {s: 1, m: 60, h: 3600, d: 86_400}

/** Parses an age such as `90s`, `15m`, `1.5h` or `7d` to milliseconds. */
export function parseAgeMs(text: string): number | undefined {
  const [, count, unit] = /^(\d+(?:\.\d+)?)([smhd])$/.exec(text) ?? []
  return count === undefined ? undefined : Number(count) * unitSeconds[unit as keyof typeof unitSeconds] * 1000
}

/** Converts a time since the epoch to milliseconds. An AMQP timestamp is in seconds, but many clients write milliseconds. */
export const toEpochMs = (time: number): number => (time < 1e11 ? time * 1000 : time)
