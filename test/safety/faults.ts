import type {ServerOptions} from 'node:https'

import {type Authority, contents, type Pair} from '../helpers/certificates.js'
import * as front from '../helpers/front.js'

/** The URL and the options for rmqctl. */
interface Route {
  url: string
  options?: string[]
}

/** The expected result of a read or a change. */
export interface Promised {
  exitCode: number
  message?: RegExp
  /** whether the change exists in the broker afterwards */
  isDone?: boolean
  /** how many requests or connections arrive (default: 1) */
  requests?: number | number[]
}

export interface Fault {
  fault: string
  route: (over: front.Front, certificates: Certificates) => Promise<Route | string>
  read: Promised
  change: Promised
}

export interface Certificates {
  authority: Authority
  good: Pair
  misnamed: Pair
  expired: Pair
}

export const doubt =
  / PUT \/api\/global-parameters\/\S+ was sent but not answered, so it may have taken effect\. Check list_global_parameters /
const withDoubt = (message: RegExp) => new RegExp(`${message.source}.*${doubt.source}`)

/** How often rmqctl sends a change if it never gets an answer. */
const tries = 6
/** The results if every answer is lost: a read is repeated once, a change more often. */
const lost = (message: RegExp, isDone: boolean): Pick<Fault, 'read' | 'change'> => ({
  read: {exitCode: 69, message, requests: 2},
  change: {exitCode: 69, message: withDoubt(message), isDone, requests: tries},
})
/** The results if only the first answer is lost. */
const settled: Pick<Fault, 'read' | 'change'> = {
  read: {exitCode: 0, requests: 2},
  change: {exitCode: 0, isDone: true, requests: 2},
}
const same = (promised: Promised): Pick<Fault, 'read' | 'change'> => ({read: promised, change: promised})
/** The results if the endpoint itself answers with an error status. */
const status = (exitCode: number, message: RegExp, reads = 1): Pick<Fault, 'read' | 'change'> => ({
  read: {exitCode, message, requests: reads},
  change: {exitCode, message},
})
const upTo = (most: number) => Array.from({length: most}, (_, index) => index + 1)
const late = /timed out\. Timeout value used: 1/

const json = {'content-type': 'application/json'}
const html = {'content-type': 'text/html'}
const page = '<html><body>Please log in</body></html>'
const noApi = /is not a management API: check the port .* and the path prefix/

const client = (behave: front.Behaviour) => (over: front.Front) => over.client(behave)
const tls =
  (options: (certificates: Certificates) => ServerOptions) =>
  async (over: front.Front, certificates: Certificates) => ({
    url: await over.https(options(certificates)),
    options: ['--cacert', certificates.authority.cert],
  })
const hurried = (behave: front.Behaviour) => async (over: front.Front) => ({
  url: await over.client(behave),
  options: ['-t', '1'],
})

const sockets: Fault[] = [
  {
    fault: 'no program listens on the port',
    route: (over) => over.refusing(),
    ...same({exitCode: 69, message: /refused the connection: is the broker running/, requests: 0}),
  },
  {
    fault: 'the connection is accepted, but no answer comes (-t 1)',
    route: async (over) => ({url: await over.tcp(), options: ['-t', '1']}),
    read: {exitCode: 75, message: late},
    change: {exitCode: 75, message: withDoubt(late)},
  },
  {
    fault: 'the connection is closed before the request',
    route: (over) => over.dropping(),
    read: {exitCode: 69, message: /closed the connection without an answer/, requests: 2},
    // It is chance whether the request was sent when the connection closes, so the number of tries varies.
    change: {exitCode: 69, message: /closed the connection without an answer/, requests: upTo(2 * tries)},
  },
  {
    fault: 'the connection is closed after the request, which does not reach the broker',
    route: client(front.drop),
    ...lost(/closed the connection without an answer/, false),
  },
  {
    fault: 'the connection is closed after the broker has handled the request, before the answer',
    route: client(front.dropAfterwards),
    ...lost(/closed the connection without an answer/, true),
  },
  {
    fault: 'the connection is closed after the broker has handled the request, before the answer, but only once',
    route: client(front.atFirst(front.dropAfterwards)),
    ...settled,
  },
  {
    fault: 'the connection is closed in the headers of the answer',
    route: (over) => over.tcp(20),
    ...lost(/closed the connection without an answer/, true),
  },
  {
    fault: 'the connection is closed in the body of the answer',
    route: client(front.breakOff),
    ...lost(/broke off its answer/, true),
  },
  {
    fault: 'the answer is slow, but within the timeout',
    route: client(front.delay(300)),
    read: {exitCode: 0},
    change: {exitCode: 0, isDone: true},
  },
  {
    fault: 'the answer comes after the timeout (-t 1)',
    route: hurried(front.delay(4000)),
    read: {exitCode: 75, message: late},
    change: {exitCode: 75, message: withDoubt(late), isDone: true},
  },
]

const statuses: Fault[] = [
  {
    fault: '301 to another host',
    route: client(front.answer(301, {location: 'http://elsewhere.invalid:1/?s3cret=hunter2'})),
    ...status(69, /redirected \S+ \S+ to http:\/\/elsewhere\.invalid:1 \(301\), which is not followed/),
  },
  {
    fault: '401',
    route: client(front.answer(401, json, '{"error":"not_authorised","reason":"Login failed"}')),
    ...status(77, /refused the user "faulty" or its password \(401\)/),
  },
  {
    fault: '403',
    route: client(front.answer(403, json, '{"error":"forbidden","reason":"no"}')),
    ...status(77, /does not let the user "faulty" \S+ \S+ \(403\): no/),
  },
  {
    fault: '404 with an HTML page',
    route: client(front.answer(404, html, page)),
    // The second request finds out whether anything is the broker's.
    ...same({exitCode: 69, message: noApi, requests: 2}),
  },
  {
    fault: '429, Retry-After: 1',
    route: client(front.answer(429, {...json, 'retry-after': '1'}, '{"error":"slow down"}')),
    ...status(75, /answered 429 to \S+ \S+: slow down/, 2),
  },
  {
    fault: '500',
    route: client(front.answer(500, json, '{"error":"internal","reason":"boom"}')),
    ...status(69, /answered 500 to \S+ \S+: boom/),
  },
  ...[502, 503, 504].flatMap((code): Fault[] => {
    const exitCode = code === 504 ? 75 : 69
    const message = new RegExp(`answered ${code} to \\S+ \\S+`)
    const read = {exitCode, message, requests: 2}
    return [
      {
        fault: `${code} from a gateway`,
        route: client(front.answer(code, html, page)),
        read,
        change: {exitCode, message: withDoubt(message), requests: code === 504 ? 1 : tries},
      },
      {
        fault: `${code} from a gateway after the broker has handled the request`,
        route: client(front.answerAfterwards(code, html, page)),
        read,
        change: {exitCode, message: withDoubt(message), isDone: true, requests: code === 504 ? 1 : tries},
      },
      ...(code === 504
        ? []
        : [
            {
              fault: `${code} from a gateway after the broker has handled the request, but only once`,
              route: client(front.atFirst(front.answerAfterwards(code, html, page))),
              ...settled,
            },
          ]),
    ]
  }),
]

const tooLarge = /sent more than 100 MB in one answer/
const large: Pick<Fault, 'read' | 'change'> = {
  read: {exitCode: 69, message: tooLarge},
  change: {exitCode: 69, message: withDoubt(tooLarge), isDone: true},
}

const answers: Fault[] = [
  {
    fault: 'an HTML page instead of JSON',
    route: client(front.answer(200, html, page)),
    ...same({exitCode: 69, message: noApi}),
  },
  {
    fault: 'JSON that is cut off',
    route: client(front.answerAfterwards(200, json, '[{"name":"hunter2')),
    read: {exitCode: 69, message: /answered GET \/api\/global-parameters with broken JSON/},
    change: {exitCode: 0, isDone: true},
  },
  {
    fault: "JSON that is not in RabbitMQ's form",
    route: client(front.answerAfterwards(200, json, '{"items":[]}')),
    read: {
      exitCode: 69,
      message: /answered GET \/api\/global-parameters with JSON that RabbitMQ would not send: the whole is an object/,
    },
    change: {exitCode: 0, isDone: true},
  },
  {
    fault: 'a list whose items lack a name',
    route: client(front.answerAfterwards(200, json, '[{"value":1}]')),
    read: {exitCode: 69, message: /name of item 1 is missing, not a string/},
    change: {exitCode: 0, isDone: true},
  },
  {fault: 'an answer of 200 MB', route: client(front.flood(200e6)), ...large},
  {fault: 'an answer without an end', route: client(front.flood()), ...large},
  {
    fault: 'a compressed answer of 2 GB',
    route: client(front.flood(2e9, true)),
    ...large,
  },
]

const untrusted = /The certificate of \S+ is not trusted \(\w+\): give the CA that signed it with --cacert/
const certificates: Fault[] = [
  {
    fault: 'TLS: the certificate has expired',
    route: tls(({expired}) => contents(expired)),
    ...same({exitCode: 78, message: /The certificate of \S+ has expired/, requests: 0}),
  },
  {
    fault: 'TLS: the certificate is for another name',
    route: tls(({misnamed}) => contents(misnamed)),
    ...same({exitCode: 78, message: /is not for 127\.0\.0\.1 but for DNS:other\.example/, requests: 0}),
  },
  {
    fault: 'TLS: the certificate is self-signed',
    route: async (over, {authority}) => over.https(contents(authority)),
    ...same({exitCode: 78, message: untrusted, requests: 0}),
  },
  {
    fault: 'TLS: the server wants a client certificate and closes the connection',
    route: tls(({good, authority}) => ({
      ...contents(good),
      ca: contents(authority).cert,
      requestCert: true,
      rejectUnauthorized: true,
    })),
    ...same({
      exitCode: 78,
      message: /asks for a client certificate that it trusts \(\w+\): give one with --cert/,
      requests: 0,
    }),
  },
  {
    fault: 'TLS: the endpoint does not use TLS',
    route: async (over) => (await over.client(front.passOn)).replace('http:', 'https:'),
    ...same({exitCode: 69, message: /does not speak TLS: try http:/, requests: 0}),
  },
]

const proxies: Fault[] = [
  {
    fault: 'the proxy is down',
    route: async (over) => ({url: 'http://broker.invalid:15672', options: ['--proxy', await over.refusing()]}),
    ...same({exitCode: 69, message: /The proxy \S+ of --proxy cannot be used for broker\.invalid:15672/, requests: 0}),
  },
  {
    fault: 'the proxy closes the connection instead of opening a tunnel',
    route: async (over) => ({
      url: 'https://broker.invalid:15671',
      options: ['--proxy', (await over.client(front.drop)).replace('//', '//u:s3cret@')],
    }),
    ...same({exitCode: 69, message: /The proxy \S+ of --proxy cannot be used for broker\.invalid:15671/, requests: 0}),
  },
  {
    fault: 'the proxy refuses the password',
    route: async (over) => ({
      url: 'http://broker.invalid:15672',
      options: ['--proxy', (await over.client(front.answer(407))).replace('//', '//u:s3cret@')],
    }),
    ...same({exitCode: 78, message: /The proxy \S+ of --proxy refused the user or password \(407\)/}),
  },
]

export const faults: Fault[] = [...sockets, ...statuses, ...answers, ...certificates, ...proxies]
