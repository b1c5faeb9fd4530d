/**
 * Checks that the node that RabbitMQ's local CLI tools use without -n is the broker at rmqctl's management URL. A machine
 * can run several brokers, such as one from a package and one in a container.
 */

import {once} from 'node:events'
import {connect} from 'node:net'
import {getPort} from '../../config/urls.ts'
import {ToolError} from '../../lib/errors.ts'
import {getLocalTool, listLocalTools} from './local_tools.ts'
import {readOutput} from './run.ts'

/** The tool needs a few seconds to start, and 7 more seconds to give up on a frozen node. */
const queryTimeoutMs = 30_000
const connectTimeoutMs = 1000

/** The error (69) that asks for -n, because the default node may not be the broker at rmqctl's URL. */
export class NodeNameRequired extends ToolError {
  constructor(summary: string) {
    super({summary, detail: 'name the node with -n NAME@HOST.'}, 'unavailable')
  }
}

interface DefaultNodeOptions {
  /** The management URLs that rmqctl uses on this machine. */
  urls: readonly URL[]
  /** The options that the tool needs to reach its node, such as `--longnames`. */
  toolFlags: readonly string[]
  /** The name of the setting that has selected the local tools, such as `--via`, for error messages. */
  source: string
}

/**
 * Checks that the default node's management listener has the port of one of the URLs. The node also passes if it is
 * down, stopped or booting, or if it has no management listener and nothing else listens at the URLs.
 *
 * @throws NodeNameRequired for any other node, or if the tool does not finish in time
 */
export async function assertDefaultNodeMatches(env: NodeJS.ProcessEnv, options: DefaultNodeOptions): Promise<void> {
  const {urls} = options
  const ports = await listManagementPorts(env, options)
  if (!ports || urls.some((url) => ports.includes(getPort(url)))) return
  if (ports.length === 0 && !(await Promise.all(urls.map(acceptsConnections))).includes(true)) return
  const evidence = ports.length === 0 ? 'no management listener' : `its management listener on port ${ports.join(', ')}`
  const origins = urls.map(({origin}) => origin).join(', ')
  throw new NodeNameRequired(
    `the default node of RabbitMQ's local tools has ${evidence}, so it may not be the broker at ${origins}`,
  )
}

/** Returns `undefined` if the tool reports no listeners, for example because RabbitMQ is not running. */
async function listManagementPorts(env: NodeJS.ProcessEnv, {toolFlags, source}: DefaultNodeOptions) {
  const [diagnostics] = listLocalTools(env, 'rabbitmq-diagnostics')
  // `status` has the same listeners, but is slow on a large node.
  const command = diagnostics ? [diagnostics, 'listeners'] : [getLocalTool(env, 'rabbitmqctl', source), 'status']
  const output = await readOutput(env, [...command, '--formatter', 'json', ...toolFlags], source, queryTimeoutMs)
  if (output === undefined)
    throw new NodeNameRequired("the default node of RabbitMQ's local tools did not report its listeners in time")
  try {
    // Erlang may print warnings around the result.
    const json = /^\{.*\}$/ms.exec(output)?.[0] ?? ''
    const {listeners} = JSON.parse(json) as {listeners: {protocol: string; port: number}[]}
    if (listeners.length === 0) return undefined
    return listeners.filter(({protocol}) => protocol === 'http' || protocol === 'https').map(({port}) => port)
  } catch {
    return undefined
  }
}

async function acceptsConnections(url: URL): Promise<boolean> {
  const socket = connect({host: url.hostname.replace(/^\[|\]$/g, ''), port: getPort(url)})
  try {
    await once(socket, 'connect', {signal: AbortSignal.timeout(connectTimeoutMs)})
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}
