import {ConfigError} from '../../lib/errors.js'
import {type Answer, isHtml, type RequestLine} from './response.js'

/** A harmless request whose status shows whether its path reached the broker unaltered. */
export interface Probe extends RequestLine {
  method: 'GET'
  status: number
}

/**
 * The encodings that gateways alter. RabbitMQ looks for both paths among its files: a slash in a name is a bad request (400),
 * and anything else is missing (404). The altered path `/api/whoami/` exists (200).
 */
const probes: ReadonlyArray<readonly [part: RegExp, probe: Probe]> = [
  [/%2F/, {method: 'GET', path: '/api/whoami%2F', status: 400}],
  // With AllowEncodedSlashes but without nocanon, Apache keeps `%2F` and turns `%252F` into `%2F`.
  [/%252F/, {method: 'GET', path: '/api/whoami%252F', status: 404}],
]

/** The probes for a request whose path a gateway may turn into the path of another object. */
export function findProbes({path}: RequestLine): Probe[] {
  const [names = ''] = path.split('?', 1)
  return probes.filter(([part]) => part.test(names)).map(([, probe]) => probe)
}

export function judgeProbe({status}: Probe, answer: Answer): 'kept' | 'altered' | 'refused' | 'failed' {
  if (answer.status === status && !isHtml(answer)) return 'kept'
  if ([401, 403, 407].includes(answer.status)) return 'refused'
  return [408, 429].includes(answer.status) || answer.status >= 500 ? 'failed' : 'altered'
}

/** An exchange that every broker has in the virtual host `/`. */
const known = {method: 'GET', path: '/api/exchanges/%2F/amq.direct'} as const

/**
 * Finds out why a probe got an answer that is not RabbitMQ's: the node is about to stop, a gateway lets only some paths
 * through, or the broker has another management API (LavinMQ), which may still read encoded slashes.
 */
export async function explainStrangeAnswer(
  probe: Probe,
  ask: (request: Probe | typeof known) => Promise<Answer | undefined>,
): Promise<'stopping' | 'blocked' | 'kept'> {
  const plain = await ask({...probe, path: '/api/whoami'})
  if (plain?.status !== 200) return 'stopping'
  const found = probe.path.endsWith('%2F') ? await ask(known) : undefined
  return found?.status === 200 && /"name": ?"amq\.direct"/.test(found.text) ? 'kept' : 'blocked'
}

export const blockedPathError = (name: string, {path}: Probe, {status}: Answer): ConfigError =>
  new ConfigError(
    `${name} answered ${status} to GET ${path}, so paths with an encoded slash do not reach the broker, and nothing in the ` +
      'virtual host "/" can be read: configure the gateway to let all paths below /api through, or use a URL that reaches ' +
      'the broker directly.',
  )

export const alteredPathError = (name: string): ConfigError =>
  new ConfigError(
    `the gateway at ${name} alters encoded slashes in paths, so nothing in the virtual host "/" and no name with a slash ` +
      'can be reached: configure it to leave paths unchanged (nginx: proxy_pass without a path behind the port; ' +
      'Apache: AllowEncodedSlashes NoDecode, and nocanon on ProxyPass; others: neither decode nor merge slashes), ' +
      'or use a URL that reaches the broker directly.',
  )
