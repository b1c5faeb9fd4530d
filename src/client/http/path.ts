import {InvalidName} from '../../lib/errors.ts'

/**
 * Template tag that builds a path relative to `/api` and percent-encodes each interpolated segment:
 * path`/queues/${vhost}` is `/queues/orders%2Feu`.
 *
 * @throws InvalidName (65) if a segment is '', '.' or '..', which the server would resolve to a different path, or is
 *   not well-formed Unicode
 */
export function path(strings: TemplateStringsArray, ...segments: string[]): string {
  return String.raw({raw: strings}, ...segments.map(encodeSegment))
}

/** Whether the name of an object can be a segment of an API path. The empty name, `.` and `..` cannot. */
export const isAddressable = (name: string): boolean => !/^\.{0,2}$/.test(name)

function encodeSegment(segment: string): string {
  if (!isAddressable(segment)) throw new InvalidName(segment)
  try {
    return encodeURIComponent(segment)
  } catch {
    // The name contains a lone surrogate.
    throw new InvalidName(segment)
  }
}
