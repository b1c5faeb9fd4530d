import type {ServerOptions} from 'node:https'

import {type CertificateAuthority, type CertificatePair, readPair} from '../../helpers/certificates.ts'
import * as intercept from '../../helpers/intercepting_proxy.ts'

/** The URL and the flags for rmqctl. */
interface Route {
  url: string
  options?: string[]
}

/** The expected result of a read or a change. */
export interface FaultExpectation {
  exitCode: number
  message?: RegExp
  /** Whether the change exists on the broker afterwards. */
  isApplied?: boolean
  /** The number of requests or connections that reach the proxy. Default: 1. */
  requests?: number | number[]
}

export interface Fault {
  fault: string
  route: (proxy: intercept.InterceptingProxy, certificates: TestCertificates) => Promise<Route | string>
  read: FaultExpectation
  change: FaultExpectation
}

interface TestCertificates {
  authority: CertificateAuthority
  good: CertificatePair
  misnamed: CertificatePair
  expired: CertificatePair
}

const unknownOutcomePattern =
  / PUT \/api\/global-parameters\/\S+ was sent but got no response, so it may have taken effect\. Check list_global_parameters /
const withUnknownOutcome = (message: RegExp) => new RegExp(`${message.source}.*${unknownOutcomePattern.source}`)

/** How many times rmqctl sends a change if it never gets a response. */
const maxAttempts = 6
/** The results if every response is lost: a read is retried once, a change several times. */
const whenAllResponsesLost = (message: RegExp, isApplied: boolean): Pick<Fault, 'read' | 'change'> => ({
  read: {exitCode: 69, message, requests: 2},
  change: {exitCode: 69, message: withUnknownOutcome(message), isApplied, requests: maxAttempts},
})
/** The results if only the first response is lost. */
const whenFirstResponseLost: Pick<Fault, 'read' | 'change'> = {
  read: {exitCode: 0, requests: 2},
  change: {exitCode: 0, isApplied: true, requests: 2},
}
const forReadAndChange = (expectation: FaultExpectation): Pick<Fault, 'read' | 'change'> => ({
  read: expectation,
  change: expectation,
})
/** The results if the proxy itself responds with an error status. */
const whenErrorStatus = (exitCode: number, message: RegExp): Pick<Fault, 'read' | 'change'> => ({
  read: {exitCode, message},
  change: {exitCode, message},
})
const upTo = (max: number) => Array.from({length: max}, (_, index) => index + 1)
const timeoutPattern = /timed out\. Timeout value used: 1/

const jsonHeaders = {'content-type': 'application/json'}
const htmlHeaders = {'content-type': 'text/html'}
const loginPage = '<html><body>Please log in</body></html>'
const notApiPattern = /is not a management API: check the port .* and the path prefix/

const httpRoute = (handler: intercept.ProxyHandler) => (proxy: intercept.InterceptingProxy) => proxy.http(handler)
const tlsRoute =
  (options: (certificates: TestCertificates) => ServerOptions) =>
  async (proxy: intercept.InterceptingProxy, certificates: TestCertificates) => ({
    url: await proxy.https(options(certificates)),
    options: ['--cacert', certificates.authority.cert],
  })
const shortTimeoutRoute = (handler: intercept.ProxyHandler) => async (proxy: intercept.InterceptingProxy) => ({
  url: await proxy.http(handler),
  options: ['-t', '1'],
})

const socketFaults: Fault[] = [
  {
    fault: 'connection refused',
    route: (proxy) => proxy.refuseConnections(),
    ...forReadAndChange({
      exitCode: 69,
      message: /refused the connection: .*await_startup.* is the broker running/,
      requests: 0,
    }),
  },
  {
    fault: 'connection accepted, no response (-t 1)',
    route: async (proxy) => ({url: await proxy.tcp(), options: ['-t', '1']}),
    read: {exitCode: 75, message: timeoutPattern},
    change: {exitCode: 75, message: withUnknownOutcome(timeoutPattern)},
  },
  {
    fault: 'connection closed before the request',
    route: (proxy) => proxy.resetConnections(),
    read: {exitCode: 69, message: /closed the connection without a response/, requests: 2},
    // Sending the request races with the close, so the number of attempts varies.
    change: {exitCode: 69, message: /closed the connection without a response/, requests: upTo(2 * maxAttempts)},
  },
  {
    fault: 'connection closed after the request is sent, before it reaches the broker',
    route: httpRoute(intercept.dropRequest),
    ...whenAllResponsesLost(/closed the connection without a response/, false),
  },
  {
    fault: 'connection closed after the broker processed the request',
    route: httpRoute(intercept.dropResponse),
    ...whenAllResponsesLost(/closed the connection without a response/, true),
  },
  {
    fault: 'connection closed after the broker processed the request (first attempt only)',
    route: httpRoute(intercept.onFirstRequest(intercept.dropResponse)),
    ...whenFirstResponseLost,
  },
  {
    fault: 'connection closed during the response headers',
    route: (proxy) => proxy.tcp(20),
    ...whenAllResponsesLost(/closed the connection without a response/, true),
  },
  {
    fault: 'connection closed during the response body',
    route: httpRoute(intercept.truncateResponse),
    ...whenAllResponsesLost(/sent an incomplete response/, true),
  },
  {
    fault: 'slow response within the timeout',
    route: httpRoute(intercept.delayResponse(300)),
    read: {exitCode: 0},
    change: {exitCode: 0, isApplied: true},
  },
  {
    fault: 'response after the timeout (-t 1)',
    route: shortTimeoutRoute(intercept.delayResponse(4000)),
    read: {exitCode: 75, message: timeoutPattern},
    change: {exitCode: 75, message: withUnknownOutcome(timeoutPattern), isApplied: true},
  },
]

const statusFaults: Fault[] = [
  {
    fault: '301 to another host',
    route: httpRoute(intercept.respondWith(301, {location: 'http://elsewhere.invalid:1/?s3cret=hunter2'})),
    ...whenErrorStatus(69, /redirected \S+ \S+ to http:\/\/elsewhere\.invalid:1 \(301\), which is not followed/),
  },
  {
    fault: '401',
    route: httpRoute(intercept.respondWith(401, jsonHeaders, '{"error":"not_authorised","reason":"Login failed"}')),
    ...whenErrorStatus(77, /refused the user "faulty" or its password \(401\)/),
  },
  {
    fault: '403',
    route: httpRoute(intercept.respondWith(403, jsonHeaders, '{"error":"forbidden","reason":"no"}')),
    ...whenErrorStatus(77, /does not let the user "faulty" \S+ \S+ \(403\): no/),
  },
  {
    fault: '404 with an HTML page',
    route: httpRoute(intercept.respondWith(404, htmlHeaders, loginPage)),
    // The second request checks whether the endpoint is a broker at all.
    ...forReadAndChange({exitCode: 69, message: notApiPattern, requests: 2}),
  },
  {
    fault: '429, Retry-After: 1',
    route: httpRoute(intercept.respondWith(429, {...jsonHeaders, 'retry-after': '1'}, '{"error":"slow down"}')),
    ...forReadAndChange({exitCode: 75, message: /returned 429 for \S+ \S+: slow down/, requests: 2}),
  },
  {
    fault: '500',
    route: httpRoute(intercept.respondWith(500, jsonHeaders, '{"error":"internal","reason":"boom"}')),
    ...whenErrorStatus(69, /returned 500 for \S+ \S+: boom/),
  },
  ...[502, 503, 504].flatMap((code): Fault[] => {
    const exitCode = code === 504 ? 75 : 69
    const message = new RegExp(`returned ${code} for \\S+ \\S+`)
    const read = {exitCode, message, requests: 2}
    return [
      {
        fault: `${code} from a reverse proxy`,
        route: httpRoute(intercept.respondWith(code, htmlHeaders, loginPage)),
        read,
        change: {exitCode, message: withUnknownOutcome(message), requests: code === 504 ? 1 : maxAttempts},
      },
      {
        fault: `${code} from a reverse proxy after the broker processed the request`,
        route: httpRoute(intercept.replaceResponse(code, htmlHeaders, loginPage)),
        read,
        change: {
          exitCode,
          message: withUnknownOutcome(message),
          isApplied: true,
          requests: code === 504 ? 1 : maxAttempts,
        },
      },
      ...(code === 504
        ? []
        : [
            {
              fault: `${code} from a reverse proxy after the broker processed the request (first attempt only)`,
              route: httpRoute(intercept.onFirstRequest(intercept.replaceResponse(code, htmlHeaders, loginPage))),
              ...whenFirstResponseLost,
            },
          ]),
    ]
  }),
]

const tooLargePattern = /sent more than 100 MB in response to /
const whenTooLarge: Pick<Fault, 'read' | 'change'> = {
  read: {exitCode: 69, message: tooLargePattern},
  change: {exitCode: 69, message: withUnknownOutcome(tooLargePattern), isApplied: true},
}

const responseFaults: Fault[] = [
  {
    fault: 'HTML instead of JSON',
    route: httpRoute(intercept.respondWith(200, htmlHeaders, loginPage)),
    ...forReadAndChange({exitCode: 69, message: notApiPattern}),
  },
  {
    fault: 'truncated JSON',
    route: httpRoute(intercept.replaceResponse(200, jsonHeaders, '[{"name":"hunter2')),
    read: {exitCode: 69, message: /responded to GET \/api\/global-parameters with invalid JSON/},
    change: {exitCode: 0, isApplied: true},
  },
  {
    fault: 'JSON with an unexpected structure',
    route: httpRoute(intercept.replaceResponse(200, jsonHeaders, '{"items":[]}')),
    read: {
      exitCode: 69,
      message: /responded to GET \/api\/global-parameters with unexpected JSON: the body is an object/,
    },
    change: {exitCode: 0, isApplied: true},
  },
  {
    fault: 'list items without a name',
    route: httpRoute(intercept.replaceResponse(200, jsonHeaders, '[{"value":1}]')),
    read: {exitCode: 69, message: /name of item 1 is missing, not a string/},
    change: {exitCode: 0, isApplied: true},
  },
  {fault: '200 MB response', route: httpRoute(intercept.sendOversizedResponse(200e6)), ...whenTooLarge},
  {fault: 'endless response', route: httpRoute(intercept.sendOversizedResponse()), ...whenTooLarge},
  {
    fault: 'response that decompresses to 2 GB',
    route: httpRoute(intercept.sendOversizedResponse(2e9, true)),
    ...whenTooLarge,
  },
]

const untrustedPattern = /The certificate of \S+ is not trusted \(\w+\): specify its CA with --cacert/
const certificates: Fault[] = [
  {
    fault: 'TLS: expired certificate',
    route: tlsRoute(({expired}) => readPair(expired)),
    ...forReadAndChange({exitCode: 78, message: /The certificate of \S+ has expired/, requests: 0}),
  },
  {
    fault: 'TLS: host name mismatch',
    route: tlsRoute(({misnamed}) => readPair(misnamed)),
    ...forReadAndChange({exitCode: 78, message: /is not for 127\.0\.0\.1 but for DNS:other\.example/, requests: 0}),
  },
  {
    fault: 'TLS: self-signed certificate',
    route: async (proxy, {authority}) => proxy.https(readPair(authority)),
    ...forReadAndChange({exitCode: 78, message: untrustedPattern, requests: 0}),
  },
  {
    fault: 'TLS: missing client certificate, connection closed',
    route: tlsRoute(({good, authority}) => ({
      ...readPair(good),
      ca: readPair(authority).cert,
      requestCert: true,
      rejectUnauthorized: true,
    })),
    ...forReadAndChange({
      exitCode: 78,
      message: /requires a trusted client certificate \(\w+\): specify one with --cert/,
      requests: 0,
    }),
  },
  {
    fault: 'TLS: plain HTTP endpoint',
    route: async (proxy) => (await proxy.http(intercept.passThrough)).replace('http:', 'https:'),
    ...forReadAndChange({exitCode: 69, message: /does not support TLS: try http:/, requests: 0}),
  },
]

const proxyFaults: Fault[] = [
  {
    fault: 'proxy unreachable',
    route: async (proxy) => ({
      url: 'http://broker.invalid:15672',
      options: ['--proxy', await proxy.refuseConnections()],
    }),
    ...forReadAndChange({
      exitCode: 69,
      message: /The proxy \S+ of --proxy cannot be used for broker\.invalid:15672/,
      requests: 0,
    }),
  },
  {
    fault: 'proxy closes the connection instead of opening a tunnel',
    route: async (proxy) => ({
      url: 'https://broker.invalid:15671',
      options: ['--proxy', (await proxy.http(intercept.dropRequest)).replace('//', '//u:s3cret@')],
    }),
    ...forReadAndChange({
      exitCode: 69,
      message: /The proxy \S+ of --proxy cannot be used for broker\.invalid:15671/,
      requests: 0,
    }),
  },
  {
    fault: 'proxy authentication failure',
    route: async (proxy) => ({
      url: 'http://broker.invalid:15672',
      options: ['--proxy', (await proxy.http(intercept.respondWith(407))).replace('//', '//u:s3cret@')],
    }),
    ...forReadAndChange({exitCode: 78, message: /The proxy \S+ of --proxy rejected the credentials \(407\)/}),
  },
]

export const faults: Fault[] = [...socketFaults, ...statusFaults, ...responseFaults, ...certificates, ...proxyFaults]
