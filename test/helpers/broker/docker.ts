import {basename, join} from 'node:path'
import type {Installation, NodeSettings} from './plan.ts'
import type {BrokerVersion} from './versions.ts'

/**
 * The other images disable the statistics that the management API needs. The tag `4.3` is the latest version of that
 * series.
 */
export const imageName = (version: BrokerVersion) => `rabbitmq:${version}-management`

/** The environment variables by which the Docker client finds its engine, and logs in to it. */
const engineVariablePattern =
  /^(DOCKER_(HOST|CONTEXT|CONFIG|CERT_PATH|TLS|TLS_VERIFY|API_VERSION|DEFAULT_PLATFORM)|SSH_AUTH_SOCK|XDG_RUNTIME_DIR)$/

const readEngineVariables = (): Record<string, string> =>
  Object.fromEntries(
    Object.entries(process.env)
      .filter(([name]) => engineVariablePattern.test(name))
      .map(([name, value = '']) => [name, value]),
  )

const publishArgs = (port: number) => ['--publish', `127.0.0.1:${port}:${port}`]

function buildRunArgs({node, home, directory, ports}: NodeSettings, image: string) {
  const volumeArgs = (file: string) => ['--volume', `${join(directory, file)}:/etc/rabbitmq/${file}`]
  return [
    ...['run', '--rm', '--name', basename(home)],
    ...['--env', `RABBITMQ_NODENAME=${node}`],
    ...['rabbitmq.conf', 'advanced.config', 'enabled_plugins'].flatMap(volumeArgs),
    ...[ports.amqp, ports.management, ports.stream].flatMap(publishArgs),
    image,
  ]
}

/**
 * Runs each node in a container named after the data directory. The supervisor removes the container by that name,
 * because killing the Docker client would not stop it.
 */
export const createDockerInstallation = (path: string, home: string, image: string): Installation => ({
  listenAddress: '0.0.0.0',
  isSingleNodeOnly: true,
  launch([settings]) {
    const env = {...readEngineVariables(), PATH: path, HOME: home}
    const container = basename(settings.home)
    return {
      plan: {
        processes: [{argv: ['docker', ...buildRunArgs(settings, image)], env}],
        end: {argv: ['docker', 'rm', '--force', '--volumes', container], env},
      },
      tools: [{prefix: ['docker', 'exec', '-i', container, 'env'], bin: '', env, isLocal: false}],
    }
  },
})
