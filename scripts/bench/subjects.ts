import {writeFileSync} from 'node:fs'
import {createRequire} from 'node:module'
import {join} from 'node:path'

import {callApi} from '../../test/helpers/broker/api.js'
import type {Broker} from '../../test/helpers/broker/index.js'

export const program = join(import.meta.dirname, '../../bin/run.cjs')

const {RMQCTL_BENCH_BEFORE: beforeDirectory} = process.env

/** With RMQCTL_BENCH_BEFORE, the directory of another built checkout, each cell shows `before → after`. */
export const builds = beforeDirectory ? [join(beforeDirectory, 'bin/run.cjs'), program] : [program]

export const undiciPath = createRequire(import.meta.url).resolve('undici')

/** The request that `list_queues name messages` sends. */
export const listQueuesPath =
  '/api/queues/%2F?columns=name%2Cmessages%2Ctype%2Cstate%2Cmembers%2Conline&disable_stats=true&enable_queue_totals=true&sort='

export const formatAuthorization = ({username, password}: Credentials) =>
  `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`

type Credentials = Pick<Broker, 'username' | 'password'>

/** Builds the environment of all measured programs. */
export const buildEnv = (url: string, home: string): NodeJS.ProcessEnv => ({
  PATH: process.env.PATH,
  HOME: home,
  RMQCTL_URL: url,
})

/** Writes a ten-line script that sends one request with undici and validates nothing. Returns its path. */
export function writeBaselineScript({
  url,
  directory,
  ...credentials
}: Pick<Broker, 'url' | 'directory'> & Credentials): string {
  const file = join(directory, 'ten_lines.cjs')
  writeFileSync(
    file,
    `const {request} = require(${JSON.stringify(undiciPath)})
const main = async () => {
  const headers = {authorization: '${formatAuthorization(credentials)}'}
  const {body} = await request('${url}${listQueuesPath}', {headers})
  const queues = await body.json()
  const lines = queues.map(({name, messages}) => name + '\\t' + messages + '\\n')
  process.stdout.write(lines.join(''))
}
main()
`,
  )
  return file
}

/** Builds a curl command line that sends the same request, or another. */
export const buildCurlArgv = (
  {url, ...credentials}: Pick<Broker, 'url'> & Credentials,
  path = listQueuesPath,
): string[] => [
  'curl',
  '--silent',
  '--fail',
  '--header',
  `authorization: ${formatAuthorization(credentials)}`,
  `${url}${path}`,
]

/** Builds a command line for hyperfine that runs the broker's rabbitmqctl, or rabbitmq-diagnostics for that topic. */
export const buildRabbitmqctlArgv = ({tools: {prefix, bin, env}}: Broker, ...args: string[]): string[] => {
  const assignments = Object.entries(env).map(([key, value]) => `${key}=${value}`)
  const [tool, toolArgs] = args[0] === 'diagnostics' ? ['rabbitmq-diagnostics', args.slice(1)] : ['rabbitmqctl', args]
  return ['env', ...assignments, ...prefix, join(bin, tool), ...toolArgs]
}

/** Declares the queues `orders.FROM` up to, but not including, `orders.TO`. */
export async function declareQueues(broker: Broker, from: number, to: number): Promise<void> {
  const queues = Array.from({length: to - from}, (_, i) => ({
    name: `orders.${from + i}`,
    vhost: '/',
    durable: true,
    auto_delete: false,
    arguments: {},
  }))
  const {status, body} = await callApi(broker, 'POST', '/definitions', {queues})
  if (status >= 300) throw new Error(`The queues could not be declared: ${status} ${JSON.stringify(body)}`)
}
