import {once} from 'node:events'
import {type AddressInfo, createServer} from 'node:net'
import {isLoopback, type Tunnel} from '../../client/http/options.ts'
import {assertTrusted} from '../../lib/file_owners.ts'
import type {Context} from '../../output/context.ts'
import type {SourcedValue} from '../layers.ts'
import {getPort} from '../urls.ts'
import {PortForward} from './port_forward.ts'
import {ProgramRun, type TunnelProgram} from './program.ts'

const readyMarker = 'rmqctl-tunnel-ready'

/** The options of ssh that override the user's ssh_config(5), which supplies everything else. */
const sshOptions = [
  // ssh runs this command once it has logged in and listens on the local ports.
  'PermitLocalCommand=yes',
  `LocalCommand=echo ${readyMarker}`,
  // A shared connection would keep the ports open after rmqctl has exited.
  'ControlPath=none',
  // A fork would also keep the ports open. OpenSSH before 8.7 lacks ForkAfterAuthentication.
  'IgnoreUnknown=*',
  'ForkAfterAuthentication=no',
  'ClearAllForwardings=no',
  // The user's own forwardings may be in use by another session. A failure of rmqctl's forwardings is read from stderr.
  'ExitOnForwardFailure=no',
  'LogLevel=INFO',
  'ServerAliveInterval=10',
  'ServerAliveCountMax=3',
]

/**
 * Converts `[USER@]HOST[:PORT]` to arguments for ssh. Shell metacharacters are rejected, because ssh may pass the user and
 * the host to a shell in ProxyCommand.
 *
 * @throws UsageError (64) or ConfigError (78) if the value does not have that form
 */
export function parseDestination({value, source, layer}: SourcedValue<string>): string[] {
  const [, user = '', host, address, port] =
    /^(\w[\w.@+-]*@)?(?:(\w[\w.-]*)|\[([\da-f:.]+)\])(?::(\d{1,5}))?$/i.exec(value) ?? []
  if (!host && !address) throw layer.createError(`${source} must be [USER@]HOST[:PORT], such as alice@bastion.example.`)
  return [...(port ? ['-p', port] : []), '--', `${user}${host ?? address}`]
}

/**
 * Creates the tunnel that forwards a local port to each URL with `ssh -L`.
 *
 * @throws as `parseDestination` does; ConfigError (78) if other users could have modified the file that has `setting`
 */
export async function createSshTunnel(
  context: Context,
  setting: SourcedValue<string>,
  urls: readonly URL[],
  timeout: number | undefined,
): Promise<Tunnel> {
  const {value, source, layer} = setting
  const destination = parseDestination(setting)
  if (layer.file !== undefined) await assertTrusted(layer.file, `${source} is not used`)
  const program: TunnelProgram = {
    name: 'ssh',
    source,
    timeout,
    denied: /Permission denied \(|Too many authentication failures/,
    misconfigured: /host key is known|Host key for .* has changed|Host key verification failed|Bad configuration/,
  }
  // ssh runs LocalCommand with the user's shell, which a service account lacks.
  const env = /\/(nologin|false)$/.test(context.env.SHELL ?? '') ? {...context.env, SHELL: '/bin/sh'} : context.env
  // From the bastion to another host, requests travel outside the tunnel.
  const protects = (url: URL) => isLoopback(url.hostname)
  return new PortForward(context, `ssh ${value}`, protects, async () => {
    const ports = await findFreePorts(urls.length)
    const forwardings = urls.flatMap((url, index) => [
      '-L',
      `127.0.0.1:${ports[index]}:${url.hostname}:${getPort(url)}`,
    ])
    const {liveView, stderr} = context.io.root
    const isDetached = liveView?.readsKeys === true
    const advice = {
      pattern: /Permission denied \(/,
      text: 'if the key has a passphrase, add it to ssh-agent',
    }
    const run = new ProgramRun({...context, env}, program, {
      args: ['-N', ...sshOptions.flatMap((option) => ['-o', option]), ...forwardings, ...destination],
      purpose: `open a tunnel through ${value}`,
      isDetached,
      ...((isDetached || !stderr.isTTY) && {advice}),
      // Another process has taken the port in the meantime, and must not receive the credentials.
      broken: new RegExp(`cannot listen to port: (${ports.join('|')})$`),
    })
    await run.waitForOutput(new RegExp(readyMarker))
    return {run, getPort: ({origin}) => ports[urls.findIndex((url) => url.origin === origin)] as number}
  })
}

/** Finds unused ports on the loopback interface. Unlike kubectl, ssh cannot choose a local port itself. */
async function findFreePorts(count: number): Promise<number[]> {
  const servers = Array.from({length: count}, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const ports = servers.map((server) => (server.address() as AddressInfo).port)
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  return ports
}
