import {UsageError} from '../../lib/errors.ts'

/** Matches `.` or `..` also within a name such as `a/../b` or `%2e%2e`, because a proxy may decode it once more. */
const dotSegmentPattern = /(^|[/\\])(\.|%2e){1,2}($|[/\\])/i

/**
 * Converts `overview`, `/overview` or `/api/overview` to a path relative to `/api`. Each segment is decoded and encoded
 * again, so that the HTTP client's safety checks, which match on the path, see only one spelling. Errors do not quote the
 * text, which may have secrets.
 *
 * @throws UsageError for a URL, a backslash, `#`, a control character, or a segment that is empty, `.` or `..`
 */
export function parseApiPath(text: string): string {
  if (/^([a-z][a-z\d+.-]*:|\/\/)/i.test(text))
    throw new UsageError('the path cannot be a URL: select the broker with --url or --profile')
  if (/[\\#\p{Cc}]/u.test(text))
    throw new UsageError('the path contains a backslash, # or a control character: percent-encode it')
  const [pathname = ''] = text.split('?', 1)
  const names = pathname
    .replace(/^\/?(api(\/|$))?|\/$/g, '')
    .split('/')
    .map(decodeSegment)
  if (names.includes('')) throw new UsageError('the path has an empty segment: write the virtual host / as %2F')
  if (names.some((name) => dotSegmentPattern.test(name))) throw new UsageError('the path cannot have a segment . or ..')
  const query = text.slice(pathname.length).replace(/[^!-~]+/g, encodeURIComponent)
  return `/${names.map(encodeURIComponent).join('/')}${query}`
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment)
  } catch {
    throw new UsageError('the path has invalid percent-encoding: write % as %25')
  }
}
