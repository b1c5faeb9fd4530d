import {existsSync, readdirSync, realpathSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {SourceUnavailable} from './machine.ts'
import type {Argv, Installation, NodeSettings} from './plan.ts'

/** Returns the address from which the node with this index connects to its peers, so that a test can partition them. */
export const nodeSourceAddress = (index: number) => `127.0.1.${index + 1}`

/**
 * Nodes and CLI tools connect to each other from a separate source address. On 3.10.8, statistics stop permanently and
 * the API responds with 500 if such a connection has the same address and port as a client. Only Linux has these
 * addresses by default.
 */
function buildLoopbackArgs(sourceAddress: string): string {
  const sourceArgs = ` -kernel inet_dist_connect_options [{ip,{${sourceAddress.replaceAll('.', ',')}}}]`
  return `-kernel inet_dist_use_interface {127,0,0,1}${process.platform === 'linux' ? sourceArgs : ''}`
}

/** Sets every path and port, so that the node does not interfere with a RabbitMQ installed on the machine. */
const buildNodeEnv = (
  {node, home, directory, ports, inetrc}: NodeSettings,
  index: number,
  path: string,
): Record<string, string> => ({
  ...(inetrc && {ERL_INETRC: inetrc}),
  PATH: path,
  HOME: home,
  LANG: 'C.UTF-8',
  ERL_CRASH_DUMP: join(directory, 'erl_crash.dump'),
  ERL_EPMD_ADDRESS: '127.0.0.1',
  ERL_EPMD_PORT: String(ports.epmd),
  RABBITMQ_NODENAME: node,
  RABBITMQ_DIST_PORT: String(ports.distribution),
  RABBITMQ_MNESIA_BASE: join(directory, 'mnesia'),
  RABBITMQ_LOG_BASE: join(directory, 'log'),
  RABBITMQ_CONFIG_FILE: join(directory, 'rabbitmq.conf'),
  RABBITMQ_CONFIG_FILES: join(directory, 'conf.d'),
  RABBITMQ_ADVANCED_CONFIG_FILE: join(directory, 'advanced.config'),
  RABBITMQ_CONF_ENV_FILE: join(directory, 'rabbitmq-env.conf'),
  RABBITMQ_ENABLED_PLUGINS_FILE: join(directory, 'enabled_plugins'),
  RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: buildLoopbackArgs(nodeSourceAddress(index)),
  // Otherwise all nodes would bind their first scheduler to the same processor.
  RABBITMQ_SCHEDULER_BIND_TYPE: 'u',
  // Unlike a node, an idle CLI tool would busy-wait and take CPU time from the nodes.
  RABBITMQ_CTL_ERL_ARGS: `${buildLoopbackArgs('127.0.0.2')} +sbwt none +sbwtdcpu none +sbwtdio none`,
  // The CLI tools listen on any free port for Erlang distribution.
  RABBITMQ_CTL_DIST_PORT_MIN: '0',
  RABBITMQ_CTL_DIST_PORT_MAX: '0',
  // Makes the script exec the node instead of monitoring it.
  RUNNING_UNDER_SYSTEMD: 'true',
})

/** Reads the plugins and the version from file names such as `rabbit_common-4.0.5`. */
function inspectPlugins(bin: string) {
  const directory = join(dirname(realpathSync(join(bin, 'rabbitmq-server'))), '../plugins')
  if (!existsSync(directory)) return {}
  const files = readdirSync(directory)
  return {
    plugins: files.map((file) => file.replace(/-\d.*$/, '')),
    version: files.map((file) => /^rabbit_common-(\d+\.\d+\.\d+)/.exec(file)?.[1]).find(Boolean),
  }
}

/**
 * Describes the Debian package installed below `root`. The paths are as seen from inside `root`.
 *
 * @throws SourceUnavailable if the package is not installed there
 */
export function readDebianLayout(root: string) {
  const lib = '/usr/lib/rabbitmq/lib'
  const names = existsSync(join(root, lib)) ? readdirSync(join(root, lib)) : []
  const version = names.map((name) => /^rabbitmq_server-(.+)/.exec(name)?.[1]).find(Boolean)
  if (version === undefined) throw new SourceUnavailable(`${root} has no RabbitMQ`)
  // The CLI tools lack the plugin commands if the first directory of Debian's default setting does not exist.
  const env = {RABBITMQ_PLUGINS_DIR: `${lib}/rabbitmq_server-${version}/plugins`}
  return {version, bin: '/usr/lib/rabbitmq/bin', env}
}

/**
 * Describes an installation whose scripts are in a directory of this machine, or of the chroot that `wrapper` enters.
 */
export const createNativeInstallation = (
  bin: string,
  path: string,
  wrapper?: Argv,
  extraEnv: Record<string, string> = {},
): Installation => ({
  listenAddress: '127.0.0.1',
  ...(wrapper ? {} : inspectPlugins(bin)),
  launch(nodes) {
    const [firstNode] = nodes
    const port = firstNode.ports.epmd
    const wrap = (...argv: Argv): Argv => (wrapper ? [...wrapper, ...argv] : argv)
    const envs = nodes.map((node, index) => ({...buildNodeEnv(node, index, path), ...extraEnv}))
    return {
      plan: {
        processes: [
          {
            argv: wrap('epmd', '-address', '127.0.0.1', '-port', String(port)),
            env: buildNodeEnv(firstNode, 0, path),
            port,
          },
          ...envs.map((env) => ({argv: wrap(join(bin, 'rabbitmq-server')), env})),
        ],
      },
      tools: envs.map((env) => ({prefix: wrap('env'), bin, env, isLocal: true})),
    }
  },
})
