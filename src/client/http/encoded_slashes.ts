import {ConfigError} from '../../lib/errors.js'
import {type HttpResponse, hasBrokerHeaders, isHtml, type RequestLine} from './response.js'

/** A side-effect-free request whose response has the given status only if its path reached the broker unaltered. */
export interface Probe extends RequestLine {
  method: 'GET'
  status: number
}

const slashProbe: Probe = {method: 'GET', path: '/api/whoami%2F', status: 400}

/**
 * The encodings that reverse proxies alter. RabbitMQ looks up both probe paths among its static files, where a slash in
 * a name is a bad request (400) and any other name is not found (404). The altered path `/api/whoami/` exists (200).
 */
const probes: ReadonlyArray<readonly [part: RegExp, probe: Probe]> = [
  [/%2F/, slashProbe],
  // With AllowEncodedSlashes but without nocanon, Apache keeps `%2F` and turns `%252F` into `%2F`.
  [/%252F/i, {method: 'GET', path: '/api/whoami%252F', status: 404}],
]

/**
 * Returns the probes needed for a request whose path a reverse proxy could rewrite to that of another object. The array
 * is empty if the path contains no encoded slash.
 */
export function findProbes({path}: RequestLine): Probe[] {
  const [pathname = ''] = path.split('?', 1)
  return probes.filter(([pattern]) => pattern.test(pathname)).map(([, probe]) => probe)
}

type ProbeResult = 'kept' | 'altered' | 'refused' | 'failed'

/**
 * Classifies the response to a probe: `kept` if the path reached the broker unaltered, `refused` for 401, 403 or 407,
 * `failed` for 408 or 5xx, and otherwise `altered`.
 */
export function classifyProbeResponse({status}: Probe, response: HttpResponse): ProbeResult {
  if (response.status === status && !isHtml(response)) return 'kept'
  if ([401, 403, 407].includes(response.status)) return 'refused'
  return response.status === 408 || response.status >= 500 ? 'failed' : 'altered'
}

/** Requests an exchange that every broker predeclares in the virtual host `/`. */
export const amqDirectRequest = {method: 'GET', path: '/api/exchanges/%2F/amq.direct'} as const

/**
 * Whether a 400 may come from a reverse proxy that rejects encoded slashes, such as Traefik. It may also be the broker's
 * response to the probe, without its headers. The broker never responds like this to `amqDirectRequest`.
 */
export const mayBeRejection = (response: HttpResponse): boolean =>
  response.status === 400 && !hasBrokerHeaders(response)

/**
 * Determines why the response to a probe did not come from RabbitMQ, using `GET /api/whoami` and
 * `GET /api/exchanges/%2F/amq.direct`.
 *
 * @param send resolves to `undefined` if there is no response
 * @returns `stopping` if the node is shutting down, `blocked` if a reverse proxy allows only some paths, or `kept` if
 *   the broker has a different management API (LavinMQ) that still handles encoded slashes, or if a reverse proxy only
 *   hides the headers of the broker
 */
export async function diagnoseProbeFailure(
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

/** Creates the error for a reverse proxy that rejects paths with an encoded slash. */
export const blockedPathError = (label: string, {path}: Probe, {status}: HttpResponse): ConfigError =>
  new ConfigError({
    summary: `${label} returned ${status} for GET ${path}, so paths with an encoded slash do not reach the broker, and nothing in the virtual host "/" can be read`,
    detail:
      'configure the reverse proxy to forward all paths under /api, or use a URL that reaches the broker directly.',
  })

/** Creates the error for a reverse proxy that responds to every encoded slash with 400. */
export const rejectedPathError = (label: string): ConfigError =>
  new ConfigError({
    summary: `the reverse proxy at ${label} rejects encoded slashes in paths (400), so nothing in the virtual host "/" and no name with a slash can be reached`,
    detail:
      'configure it to allow %2F (Traefik: entryPoints.NAME.http.encodedCharacters.allowEncodedSlash=true), ' +
      'or use a URL that reaches the broker directly.',
  })

/** Creates the error for a reverse proxy that decodes or merges encoded slashes. */
export const alteredPathError = (label: string): ConfigError =>
  new ConfigError({
    summary: `the reverse proxy at ${label} alters encoded slashes in paths, so nothing in the virtual host "/" and no name with a slash can be reached`,
    detail:
      'configure it to leave paths unchanged (nginx: proxy_pass without a path after the port; ' +
      'Apache: AllowEncodedSlashes NoDecode, and nocanon on ProxyPass; others: neither decode nor merge slashes), ' +
      'or use a URL that reaches the broker directly.',
  })
