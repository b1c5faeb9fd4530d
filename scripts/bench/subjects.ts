import {createRequire} from 'node:module'
import {join} from 'node:path'

import {callApi} from '../../test/helpers/broker/api.ts'
import type {Broker} from '../../test/helpers/broker/index.ts'

export const program = join(import.meta.dirname, '../../bin/run.cjs')

const {RMQCTL_BENCH_BEFORE: beforeDirectory} = process.env

/** With RMQCTL_BENCH_BEFORE, the directory of another built checkout, each cell shows `before → after`. */
export const builds = beforeDirectory ? [join(beforeDirectory, 'bin/run.cjs'), program] : [program]

export const undiciPath = createRequire(import.meta.url).resolve('undici')

/** The request that `list_queues name messages` sends. */
const listQueuesPath =
  '/api/queues/%2F?columns=name%2Cmessages%2Ctype%2Cstate%2Cmembers%2Conline&disable_stats=true&enable_queue_totals=true&sort='

export const formatAuthorization = ({username, password}: Broker) =>
  `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`

/** Builds the environment of all measured programs. */
export const buildEnv = (url: string, home: string): NodeJS.ProcessEnv => ({
  PATH: process.env.PATH,
  HOME: home,
  RMQCTL_URL: url,
})

/** Builds a curl command line that sends the same request as `list_queues`. */
export const buildCurlArgv = (broker: Broker): string[] => [
  'curl',
  '--silent',
  '--fail',
  '--header',
  `authorization: ${formatAuthorization(broker)}`,
  `${broker.url}${listQueuesPath}`,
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
