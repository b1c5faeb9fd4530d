/**
 * Checks that the default node of RabbitMQ's local CLI tools is the broker at the URL. A machine can have several, such as
 * one from a package and one in a container.
 */

import {once} from 'node:events'
import {connect} from 'node:net'
import {getPort} from '../../config/urls.js'
import {ToolError} from '../../lib/errors.js'
import {getLocalTool, listLocalTools} from './local_tools.js'
import {readOutput} from './run.js'

/** How long to wait for the node's listeners. A tool needs a few seconds to start, and 7 more to give up on a frozen node. */
const queryTimeoutMs = 30_000
const connectTimeoutMs = 1000

/** The error (69) for a local CLI tool that is not run without -n, because its default node may be another broker. */
export class NodeNameRequired extends ToolError {
  constructor(summary: string) {
    super({summary, detail: 'name the node with -n NAME@HOST.'}, 'unavailable')
  }
}

interface DefaultNodeOptions {
  /** The loopback URLs of the management API. */
  urls: readonly URL[]
  /** The options that the tool needs to reach its node, such as `--longnames`. */
  toolFlags: readonly string[]
  /** The name of the setting that has selected the local tools, such as `--via`, for error messages. */
  source: string
}

/**
 * Checks that the default node of the local CLI tools is the broker at the URL. Accepts a node that has a management
 * listener on the port of a URL, and one that may get it later: a node that is down, stopped or booting, or that has no
 * management listener while the port is free.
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

/**
 * Asks the local tool for the management ports of its default node. Returns `undefined` if the tool reports no listeners,
 * because RabbitMQ is not running there.
 */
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
