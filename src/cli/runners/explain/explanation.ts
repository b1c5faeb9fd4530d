import type {Recorder} from '../../../client/http/recorder.js'
import {redactSecrets} from '../../../lib/redact.js'
import {shellJoin} from '../../../lib/shell_quote.js'
import type {Recording} from '../../base/base.js'
import type {Entry} from '../../parser/manifest.js'

/** How many characters of a body to show. Definitions may have many more. */
const longest = 2000

/** Says what would serve a command, with which requests or which command line, and why. */
export function explanation(name: string, {limitation}: Entry, {route, call, recorder}: Recording): string {
  if (route === 'local') return `${name} is answered by this program: nothing is sent to a broker or a node.`
  if (!call)
    return [`${name} is served by the management API.`, ...requestsOf(recorder), ...describeGap(limitation)].join('\n')
  const stdin = call.stdin === undefined ? [] : ['The password goes to its standard input.']
  return [
    `${name} is served by the node's own tool, reached by ${call.source}, ${call.rationale}:`,
    shellJoin(call.redactedArgv),
    ...stdin,
  ].join('\n')
}

function requestsOf({requests, polledRequest}: Recorder): string[] {
  const lines = requests.map((request) => {
    const {method, body, endpoint} = request
    const note = method === 'GET' ? '' : '  (not sent)'
    return `${method} ${endpoint.buildUrl(request)}${note}${body === undefined ? '' : `\n    ${shortened(redactSecrets(body))}`}`
  })
  return polledRequest
    ? [...lines, `GET ${polledRequest.endpoint.buildUrl(polledRequest)}  (repeated until the answer is as expected)`]
    : lines
}

const describeGap = (gap: string | undefined) => (gap ? [`Over HTTP: ${gap}.`] : [])

const shortened = (text: string) =>
  text.length > longest ? `${text.slice(0, longest)}… (${text.length} characters)` : text
