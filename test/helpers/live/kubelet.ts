import {spawn} from 'node:child_process'
import type {IncomingMessage} from 'node:http'
import {createServer, type ServerOptions} from 'node:https'
import {connect} from 'node:net'
import type {Duplex} from 'node:stream'

import {Servers} from '../servers.ts'
import {serveSpdy} from './spdy.ts'

export interface PodOptions {
  /** The loopback port behind each container port, such as `{15672: 40123}`. */
  ports: Record<number, number>
  /** The environment of the commands that `kubectl exec` runs. `PATH` defaults to that of this process. */
  env?: Record<string, string>
}

interface RunningPod extends PodOptions {
  /** Its forwarded connections and exec sessions. */
  sockets: Set<Duplex>
}

type StreamListener = Parameters<typeof serveSpdy>[2]

function track(sockets: Set<Duplex>, socket: Duplex) {
  sockets.add(socket.on('close', () => sockets.delete(socket)))
}

function destroyAll(sockets: Iterable<Duplex>) {
  for (const socket of sockets) socket.destroy()
}

/** Serves one `kubectl port-forward`, which opens an error stream and then a data stream for each connection. */
function forwardPorts(name: string, findPod: () => RunningPod | undefined): StreamListener {
  const errorStreams = new Map<string, Duplex>()
  return (stream, {streamtype, port, requestid = ''}) => {
    if (streamtype === 'error') return void errorStreams.set(requestid, stream.resume())
    const errorStream = errorStreams.get(requestid)
    errorStreams.delete(requestid)

    function finish(reason?: string) {
      errorStream?.end(reason && `error forwarding port ${port} to pod ${name}, uid : ${reason}`)
      stream.resume().end()
    }

    const pod = findPod()
    if (!pod) return finish(`network namespace for sandbox "${name}" is closed`)
    const refusal = `failed to connect to localhost:${port} inside namespace "${name}", IPv4: dial tcp4 127.0.0.1:${port}: connect: connection refused`
    const localPort = pod.ports[Number(port)]
    if (!localPort) return finish(refusal)
    const socket = connect({port: localPort, host: '127.0.0.1', noDelay: true})
    let isRefused = false
    track(pod.sockets, socket)
    socket.on('connect', () => stream.pipe(socket).pipe(stream))
    socket.on('error', ({code}: NodeJS.ErrnoException) => {
      isRefused = code === 'ECONNREFUSED'
    })
    socket.on('close', () => finish(isRefused ? refusal : undefined))
    stream.on('close', () => socket.destroy())
  }
}

function formatExitStatus(exitCode: number) {
  if (exitCode === 0) return {status: 'Success'}
  return {
    status: 'Failure',
    reason: 'NonZeroExitCode',
    message: `command terminated with non-zero exit code: ${exitCode}`,
    details: {causes: [{reason: 'ExitCode', message: String(exitCode)}]},
  }
}

/** Serves one `kubectl exec`. The command starts when all streams are open, and is killed if the session ends first. */
function runCommand(query: URLSearchParams, pod: RunningPod, session: Duplex): StreamListener {
  const [program = '', ...args] = query.getAll('command')
  const streamCount = 1 + ['input', 'output', 'error', 'tty'].filter((name) => query.get(name) === '1').length
  const streams = new Map<string | undefined, Duplex>()
  track(pod.sockets, session)
  return (stream, {streamtype}) => {
    if (streams.set(streamtype, stream).size < streamCount) return
    const [stdin, stdout, stderr] = ['stdin', 'stdout', 'stderr'].map((type) => streams.get(type))
    const child = spawn(program, args, {env: {PATH: process.env.PATH, ...pod.env}, detached: true})
    child.stdin.on('error', () => {})
    if (stdin) stdin.pipe(child.stdin)
    else child.stdin.end()
    if (stdout) child.stdout.pipe(stdout)
    else child.stdout.resume()
    if (stderr) child.stderr.pipe(stderr)
    else child.stderr.resume()

    function kill() {
      child.stdout.destroy()
      child.stderr.destroy()
      try {
        if (child.pid) process.kill(-child.pid, 'SIGKILL')
      } catch {
        // The process has already ended.
      }
    }

    session.on('close', kill)
    const message = `OCI runtime exec failed: exec: "${program}": executable file not found in $PATH`
    child.on('error', () => {})
    child.on('close', (exitCode) => {
      session.off('close', kill)
      const status = child.pid ? formatExitStatus(exitCode ?? 137) : {status: 'Failure', message}
      streams.get('error')?.end(JSON.stringify(status))
    })
  }
}

/**
 * Starts a stand-in for a kubelet and its container runtime. It implements only port-forward and exec, without a terminal.
 * Pods are named `NAMESPACE/NAME`.
 *
 * @param dictionary the compression dictionary of SPDY
 */
export async function startKubelet(tls: ServerOptions, dictionary: Buffer) {
  const pods = new Map<string, RunningPod>()
  const sessions = new Set<Duplex>()
  const execs: Array<{pod: string; container: string; argv: string[]}> = []
  let portForwardCount = 0

  function upgrade(request: IncomingMessage, socket: Duplex) {
    socket.on('error', () => {})
    track(sessions, socket)
    const {pathname, searchParams} = new URL(request.url ?? '', 'https://localhost')
    const [, action, namespace, name = '', container = ''] = pathname.split('/')
    const findPod = () => pods.get(`${namespace}/${name}`)
    const pod = findPod()
    if (!pod || (action !== 'exec' && action !== 'portForward'))
      return void socket.end('HTTP/1.1 404 Not Found\r\nContent-Length: 18\r\n\r\npod does not exist')
    const protocol = action === 'exec' ? 'v4.channel.k8s.io' : 'portforward.k8s.io'
    socket.write(
      `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\nX-Stream-Protocol-Version: ${protocol}\r\n\r\n`,
    )
    if (action === 'exec') {
      execs.push({pod: name, container, argv: searchParams.getAll('command')})
      serveSpdy(socket, dictionary, runCommand(searchParams, pod, socket))
    } else {
      portForwardCount++
      serveSpdy(socket, dictionary, forwardPorts(name, findPod))
    }
  }

  const servers = new Servers()
  const server = createServer(tls, (_, response) => response.writeHead(404).end()).on('upgrade', upgrade)
  return {
    port: await servers.listen(server),
    execs,
    startPod: (pod: string, options: PodOptions) => void pods.set(pod, {...options, sockets: new Set()}),
    /** As on a real node, a port-forward session outlives its pod, and fails at the next connection. */
    stopPod(pod: string) {
      destroyAll(pods.get(pod)?.sockets ?? [])
      pods.delete(pod)
    },
    countPortForwards: () => portForwardCount,
    dropConnections: () => destroyAll(sessions),
    async stop() {
      destroyAll(sessions)
      await servers.close()
    },
  }
}
