import type {Recorder} from '../../../client/http/recorder.js'
import {redactSecrets} from '../../../lib/redact.js'
import {shellJoin} from '../../../lib/shell_quote.js'
import type {Redactor} from '../../../output/redactor.js'
import type {Recording} from '../../base/base.js'
import type {ManifestEntry} from '../../parser/manifest.js'

/** In characters. Definitions may be much longer. */
const maxBodyLength = 2000

/** Describes what would serve a command, with which requests or which command line, and why. */
export function formatExplanation(
  name: string,
  entry: ManifestEntry,
  {route, call, recorder}: Recording,
  redactor: Redactor,
): string {
  if (route === 'local') return `${name} runs locally: nothing is sent to a broker or a node.`
  if (!call) {
    const limitation = entry.limitation ? [`HTTP API limitations: ${entry.limitation}.`] : []
    return [`${name} is served by the management API.`, ...formatRequests(recorder, redactor), ...limitation].join('\n')
  }
  const heading = `${name} is served by the node's CLI tool, reached by ${call.source}, ${call.rationale}:`
  const stdin = call.stdin === undefined ? [] : ['The password goes to its standard input.']
  return [heading, shellJoin(call.redactedArgv), ...stdin].join('\n')
}

function formatRequests({requests, polledRequest}: Recorder, redactor: Redactor): string[] {
  const lines = requests.map((request) => {
    const {method, body, endpoint} = request
    const note = method === 'GET' ? '' : '  (not sent)'
    return `${method} ${redactor.text(endpoint.buildUrl(request))}${note}${body === undefined ? '' : `\n    ${truncateBody(redactor.text(redactSecrets(body)))}`}`
  })
  return polledRequest
    ? [...lines, `GET ${polledRequest.endpoint.buildUrl(polledRequest)}  (repeated until the response is as expected)`]
    : lines
}

const truncateBody = (text: string) =>
  text.length > maxBodyLength ? `${text.slice(0, maxBodyLength)}… (${text.length} characters)` : text
