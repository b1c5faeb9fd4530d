import {execFileSync} from 'node:child_process'
import {mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {delimiter, join} from 'node:path'

import {findFreePorts} from '../broker/ports.ts'
import {findDescendants} from '../broker/processes.ts'
import {requireProgram} from '../programs.ts'
import {startDaemon} from './daemon.ts'

interface Options {
  /** Names that resolve to 127.0.0.1 on the server only. The default is `mq.internal`. */
  hosts?: string[]
  /** Variables for remote commands, such as a `PATH` that leads to a broker's CLI tools. */
  env?: Record<string, string>
}

interface Ports {
  port: number
  restrictedPort: number
}

const formatServerConfig = (directory: string, {port, restrictedPort}: Ports, env: Record<string, string>) => `
ListenAddress 127.0.0.1:${port}
ListenAddress 127.0.0.1:${restrictedPort}
HostKey ${directory}/host_key
AuthorizedKeysFile ${directory}/client_key.pub
PidFile none
StrictModes no
UsePAM no
PasswordAuthentication no
KbdInteractiveAuthentication no
PermitUserRC no
MaxStartups 100
SetEnv ${Object.entries(env)
  .map(([name, value]) => JSON.stringify(`${name}=${value}`))
  .join(' ')}
Match LocalPort ${restrictedPort}
  AllowTcpForwarding no
`

/** ssh uses the first value of each option, but tries every `IdentityFile`. */
const formatClientConfig = (directory: string, {port, restrictedPort}: Ports) => `
Host unknown-key
  UserKnownHostsFile ${directory}/no_known_hosts
Host denied
  IdentityFile ${directory}/wrong_key
Host no-forwarding
  Port ${restrictedPort}
Host bastion unknown-key denied no-forwarding
  HostName 127.0.0.1
  Port ${port}
Host * !denied
  IdentityFile ${directory}/client_key
Host *
  IdentityAgent none
  UserKnownHostsFile ${directory}/known_hosts
  GlobalKnownHostsFile none
`

/** @returns the public key */
function generateKey(file: string): string {
  execFileSync(requireProgram('ssh-keygen'), ['-q', '-t', 'ed25519', '-N', '', '-C', '', '-f', file])
  return readFileSync(`${file}.pub`, 'utf8')
}

/**
 * Starts OpenSSH on loopback, in a mount namespace with its own /etc/hosts. Requires root. The client knows these hosts:
 *
 * - `bastion` accepts the login.
 * - `unknown-key` has a host key that is not in known_hosts.
 * - `denied` rejects the client's key.
 * - `no-forwarding` accepts the login, but forwards no ports.
 */
export async function startSshd({hosts = ['mq.internal'], env = {}}: Options = {}) {
  const [sshd, ssh] = [requireProgram('sshd'), requireProgram('ssh')]
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-ssh-'))
  const resolve = (name: string) => join(directory, name)
  const [{amqp: port, stream: restrictedPort} = {amqp: 0, stream: 0}] = await findFreePorts(1)
  const ports = {port, restrictedPort}
  const hostKey = generateKey(resolve('host_key'))
  generateKey(resolve('client_key'))
  generateKey(resolve('wrong_key'))
  writeFileSync(resolve('known_hosts'), `[127.0.0.1]:${port},[127.0.0.1]:${restrictedPort} ${hostKey}`)
  writeFileSync(resolve('hosts'), `${readFileSync('/etc/hosts', 'utf8')}\n127.0.0.1 ${hosts.join(' ')}\n`)
  // Another HOME keeps the remote shell from reading the user's startup files.
  writeFileSync(resolve('sshd_config'), formatServerConfig(directory, ports, {HOME: directory, ...env}))
  const configFile = resolve('config')
  writeFileSync(configFile, formatClientConfig(directory, ports))
  // ssh ignores HOME, so only an option can select its configuration.
  mkdirSync(resolve('bin'))
  writeFileSync(resolve('bin/ssh'), `#!/bin/sh\nexec '${ssh}' -F '${configFile}' "$@"\n`, {mode: 0o755})
  // The privilege separation directory, which the service would create.
  mkdirSync('/run/sshd', {recursive: true, mode: 0o755})

  const script = 'mount --bind "$1/hosts" /etc/hosts && exec "$0" -D -e -f "$1/sshd_config"'
  const server = await startDaemon(
    [requireProgram('unshare'), '--mount', 'sh', '-c', script, sshd, directory],
    resolve('sshd.log'),
    (log) => log.match(/^Server listening/gm)?.length === 2,
  ).catch((error) => {
    rmSync(directory, {recursive: true})
    throw error
  })

  /** Kills all sessions and their remote commands. The server keeps listening. */
  function dropConnections(): void {
    for (const pid of findDescendants(server.pid)) {
      try {
        process.kill(pid, 'SIGKILL')
      } catch {
        // The process has already ended.
      }
    }
  }

  return {
    /** Makes `ssh` use `configFile`. */
    env: {PATH: [resolve('bin'), process.env.PATH].join(delimiter)},
    configFile,
    port,
    /** Counts the accepted logins so far. */
    countLogins: () => server.readLog().match(/^Accepted publickey/gm)?.length ?? 0,
    dropConnections,
    async stop() {
      dropConnections()
      await server.stop()
      rmSync(directory, {recursive: true})
    },
  }
}
