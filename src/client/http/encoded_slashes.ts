import {ConfigError} from '../../lib/errors.ts'
import {
  type HttpResponse,
  hasBrokerHeaders,
  isFromStoppingNode,
  isHtml,
  type RequestAttempt,
  type RequestLine,
  toResponseError,
} from './response.ts'

/** A side-effect-free request whose response has the given status only if its path reached the broker unaltered. */
interface Probe extends RequestLine {
  method: 'GET'
  status: number
}

const slashProbe: Probe = {method: 'GET', path: '/api/whoami%2F', status: 400}

/**
 * If the path of a probe arrives unaltered, RabbitMQ takes it for a static file, and responds with 400 for `%2F` and
 * 404 for `%252F`. An altered path gets another status: for example, `/api/whoami/` gets 200.
 */
const probes: ReadonlyArray<readonly [part: RegExp, probe: Probe]> = [
  [/%2F/, slashProbe],
  // With AllowEncodedSlashes but without nocanon, Apache keeps `%2F` and turns `%252F` into `%2F`.
  [/%252F/i, {method: 'GET', path: '/api/whoami%252F', status: 404}],
]

/** Returns the probes that show whether a reverse proxy would rewrite a request's path to that of another object. */
export function findProbes({path}: RequestLine): Probe[] {
  const [pathname = ''] = path.split('?', 1)
  return probes.filter(([pattern]) => pattern.test(pathname)).map(([, probe]) => probe)
}

type SendProbe = (request: Omit<Probe, 'status'>) => Promise<RequestAttempt>

/**
 * Tests whether an encoded slash reaches the broker unaltered.
 *
 * @param label the URL and any proxy, for error messages
 * @returns `undefined` if it does, or else a failed attempt, which becomes the result of the request that needed it
 */
export async function runProbe(probe: Probe, send: SendProbe, label: string): Promise<RequestAttempt | undefined> {
  const {response, error} = await send(probe)
  if (!response) return notSent(error)
  if (isFromStoppingNode(response) || response.status === 403) {
    const diagnosis = await diagnoseProbeFailure(probe, async (request) => (await send(request)).response)
    if (diagnosis === 'stopping') return {response}
    return diagnosis === 'blocked' ? notSent(blockedPathError(label, probe, response)) : undefined
  }
  if (probe.status === 400 && mayBeRejection(response)) {
    const control = await send(amqDirectRequest)
    if (!control.response) return notSent(control.error)
    if (mayBeRejection(control.response)) return notSent(rejectedPathError(label))
  }
  return findProbeFailure(probe, response, label)
}

function findProbeFailure(probe: Probe, response: HttpResponse, label: string): RequestAttempt | undefined {
  const {status} = response
  if (status === probe.status && !isHtml(response)) return undefined
  // The request itself would be refused in the same way.
  if ([401, 407, 429].includes(status)) return {response}
  if (status === 408 || status >= 500) return notSent(toResponseError(probe, response))
  return notSent(alteredPathError(label))
}

const notSent = (error: unknown): RequestAttempt => ({error, wasSent: false})

/** A second test of `%2F`, for an ambiguous response to a probe. Every broker predeclares this exchange. */
const amqDirectRequest = {method: 'GET', path: '/api/exchanges/%2F/amq.direct'} as const

/**
 * Either a reverse proxy such as Traefik has rejected an encoded slash, or it has stripped the headers from the
 * broker's own 400. `amqDirectRequest`, which the broker never answers with 400, tells the two apart.
 */
const mayBeRejection = (response: HttpResponse): boolean => response.status === 400 && !hasBrokerHeaders(response)

/**
 * Determines why the response to a probe does not seem to come from RabbitMQ.
 *
 * @returns `stopping` if `GET /api/whoami` fails too (as on a node that is shutting down), `blocked` if a reverse proxy
 *   allows only some paths, or `kept` if encoded slashes arrive intact after all: the broker is LavinMQ, or a reverse
 *   proxy only hides the headers of the broker
 */
async function diagnoseProbeFailure(
  probe: Probe,
  send: (request: Probe | typeof amqDirectRequest) => Promise<HttpResponse | undefined>,
): Promise<'stopping' | 'blocked' | 'kept'> {
  const whoamiResponse = await send({...probe, path: '/api/whoami'})
  if (whoamiResponse?.status !== 200) return 'stopping'
  if (probe !== slashProbe) {
    // If the other probe gets through without the headers of the broker, this one did too. The node is running now.
    const slashResponse = await send(slashProbe)
    const hidesHeaders =
      slashResponse && mayBeRejection(slashResponse) && (await send(amqDirectRequest))?.status !== 400
    return hidesHeaders && (await send(probe))?.status === probe.status ? 'kept' : 'blocked'
  }
  const exchangeResponse = await send(amqDirectRequest)
  return exchangeResponse?.status === 200 && /"name": ?"amq\.direct"/.test(exchangeResponse.text) ? 'kept' : 'blocked'
}

const blockedPathError = (label: string, {path}: Probe, {status}: HttpResponse): ConfigError =>
  new ConfigError({
    summary: `${label} returned ${status} for GET ${path}, so paths with an encoded slash do not reach the broker, and nothing in the virtual host "/" can be read`,
    detail:
      'configure the reverse proxy to forward all paths under /api, or use a URL that reaches the broker directly.',
  })

const rejectedPathError = (label: string): ConfigError =>
  new ConfigError({
    summary: `the reverse proxy at ${label} rejects encoded slashes in paths (400), so nothing in the virtual host "/" and no name with a slash can be reached`,
    detail:
      'configure it to allow %2F (Traefik: entryPoints.NAME.http.encodedCharacters.allowEncodedSlash=true), ' +
      'or use a URL that reaches the broker directly.',
  })

const alteredPathError = (label: string): ConfigError =>
  new ConfigError({
    summary: `the reverse proxy at ${label} alters encoded slashes in paths, so nothing in the virtual host "/" and no name with a slash can be reached`,
    detail:
      'configure it to leave paths unchanged (nginx: proxy_pass without a path after the port; ' +
      'Apache: AllowEncodedSlashes NoDecode, and nocanon on ProxyPass; others: neither decode nor merge slashes), ' +
      'or use a URL that reaches the broker directly.',
  })
