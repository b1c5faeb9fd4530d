import {existsSync, readdirSync, realpathSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {SourceUnavailable} from './machine.js'
import type {Installation, Settings, Words} from './plan.js'

/**
 * Nodes and tools connect to each other from an address of their own. On 3.10.8 the statistics end for good, and the API
 * answers 500, if the port of such a connection is also that of a client on the same address. Only Linux has that address by
 * default.
 */
const ownAddress = process.platform === 'linux' ? ' -kernel inet_dist_connect_options [{ip,{127,0,0,2}}]' : ''
const loopbackOnly = `-kernel inet_dist_use_interface {127,0,0,1}${ownAddress}`

/** Sets every path and port, so that the node does not touch the machine's own RabbitMQ. */
const environment = ({node, home, folder, ports, inetrc}: Settings, path: string): Record<string, string> => ({
  ...(inetrc && {ERL_INETRC: inetrc}),
  PATH: path,
  HOME: home,
  LANG: 'C.UTF-8',
  ERL_CRASH_DUMP: join(folder, 'erl_crash.dump'),
  ERL_EPMD_ADDRESS: '127.0.0.1',
  ERL_EPMD_PORT: String(ports.epmd),
  RABBITMQ_NODENAME: node,
  RABBITMQ_DIST_PORT: String(ports.distribution),
  RABBITMQ_MNESIA_BASE: join(folder, 'mnesia'),
  RABBITMQ_LOG_BASE: join(folder, 'log'),
  RABBITMQ_CONFIG_FILE: join(folder, 'rabbitmq.conf'),
  RABBITMQ_CONFIG_FILES: join(folder, 'conf.d'),
  RABBITMQ_ADVANCED_CONFIG_FILE: join(folder, 'advanced.config'),
  RABBITMQ_CONF_ENV_FILE: join(folder, 'rabbitmq-env.conf'),
  RABBITMQ_ENABLED_PLUGINS_FILE: join(folder, 'enabled_plugins'),
  RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: loopbackOnly,
  // Otherwise all nodes would bind their first scheduler to the same processor.
  RABBITMQ_SCHEDULER_BIND_TYPE: 'u',
  // Unlike a node, a tool would spin while it is idle, and take processor time from the nodes.
  RABBITMQ_CTL_ERL_ARGS: `${loopbackOnly} +sbwt none +sbwtdcpu none +sbwtdio none`,
  // The tools listen on any free port for the Erlang distribution.
  RABBITMQ_CTL_DIST_PORT_MIN: '0',
  RABBITMQ_CTL_DIST_PORT_MAX: '0',
  // With this setting the script replaces itself by the node instead of watching it.
  RUNNING_UNDER_SYSTEMD: 'true',
})

/** Reads the plugins and the version from file names such as `rabbit_common-4.0.5`. */
function pluginsBeside(bin: string) {
  const folder = join(dirname(realpathSync(join(bin, 'rabbitmq-server'))), '../plugins')
  if (!existsSync(folder)) return {}
  const files = readdirSync(folder)
  return {
    plugins: files.map((file) => file.replace(/-\d.*$/, '')),
    version: files.map((file) => /^rabbit_common-(\d+\.\d+\.\d+)/.exec(file)?.[1]).find(Boolean),
  }
}

/**
 * Describes Debian's package below a directory, with paths as seen from inside it.
 *
 * @throws SourceUnavailable if the package is not there
 */
export function debianLayout(root: string) {
  const lib = '/usr/lib/rabbitmq/lib'
  const names = existsSync(join(root, lib)) ? readdirSync(join(root, lib)) : []
  const version = names.map((name) => /^rabbitmq_server-(.+)/.exec(name)?.[1]).find(Boolean)
  if (version === undefined) throw new SourceUnavailable(`${root} has no RabbitMQ`)
  // The tools have no plugin commands if the first directory of Debian's own setting is missing.
  const env = {RABBITMQ_PLUGINS_DIR: `${lib}/rabbitmq_server-${version}/plugins`}
  return {version, bin: '/usr/lib/rabbitmq/bin', env}
}

/** Describes a RabbitMQ whose scripts are in a folder of this machine, or of a tree that the command `enter` changes to. */
export const native = (bin: string, path: string, enter?: Words, more: Record<string, string> = {}): Installation => ({
  listen: '127.0.0.1',
  ...(enter ? {} : pluginsBeside(bin)),
  launch(nodes) {
    const [first] = nodes
    const port = first.ports.epmd
    const words = (...own: Words): Words => (enter ? [...enter, ...own] : own)
    const envs = nodes.map((node) => ({...environment(node, path), ...more}))
    return {
      plan: {
        processes: [
          {words: words('epmd', '-address', '127.0.0.1', '-port', String(port)), env: environment(first, path), port},
          ...envs.map((env) => ({words: words(join(bin, 'rabbitmq-server')), env})),
        ],
      },
      tools: envs.map((env) => ({prefix: words('env'), bin, env, isHere: true})),
    }
  },
})
