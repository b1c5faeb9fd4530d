import {execFile, spawn} from 'node:child_process'
import {once} from 'node:events'
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {promisify} from 'node:util'

import {vi} from 'vitest'

import {requireProgram} from '../programs.ts'
import {findUnusedPort} from '../servers.ts'

const suffix = 'dc=example,dc=org'
const toDn = (name: string) => `cn=${name},${suffix}`
const rootPassword = 'root-s3cret'

const formatConfig = (directory: string) => `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload ppolicy
database mdb
suffix ${suffix}
rootdn ${toDn('root')}
rootpw ${rootPassword}
directory ${directory}
overlay ppolicy
ppolicy_default ${toDn('policy')}
`

const initialEntries = `dn: ${suffix}
objectClass: domain

dn: ${toDn('policy')}
objectClass: device
objectClass: pwdPolicy
pwdAttribute: userPassword
pwdLockout: TRUE
pwdMaxFailure: 5
`

/** Starts OpenLDAP on loopback. It locks an account after five failed logins. */
export async function startLdap() {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-ldap-'))
  const configFile = join(directory, 'slapd.conf')
  writeFileSync(configFile, formatConfig(directory))
  const port = await findUnusedPort()
  const url = `ldap://127.0.0.1:${port}`
  const server = spawn(requireProgram('slapd'), ['-f', configFile, '-h', url, '-d', '0'], {stdio: 'ignore'})
  const exited = once(server, 'exit')

  async function runTool(name: string, args: string[], stdin = ''): Promise<string> {
    const run = promisify(execFile)(requireProgram(name), [
      '-x',
      '-H',
      url,
      '-D',
      toDn('root'),
      '-w',
      rootPassword,
      ...args,
    ])
    run.child.stdin?.on('error', () => {}).end(stdin)
    return (await run).stdout
  }

  async function stop(): Promise<void> {
    server.kill()
    await exited
    rmSync(directory, {recursive: true})
  }

  try {
    await vi.waitFor(() => runTool('ldapwhoami', []), {timeout: 30_000, interval: 200})
    await runTool('ldapadd', [], initialEntries)
  } catch (error) {
    await stop()
    throw error
  }
  return {
    /** Lines for rabbitmq.conf. */
    config: [
      'auth_ldap.servers.1 = 127.0.0.1',
      `auth_ldap.port = ${port}`,
      `auth_ldap.user_dn_pattern = ${toDn('${username}')}`,
    ],
    addUser: (name: string, password: string) =>
      runTool('ldapadd', [], `dn: ${toDn(name)}\nobjectClass: person\nsn: ${name}\nuserPassword: ${password}\n`),
    setPassword: (name: string, password: string) => runTool('ldappasswd', ['-s', password, toDn(name)]),
    async getAccount(name: string) {
      const attributes = await runTool('ldapsearch', ['-LLL', '-b', toDn(name), '+'])
      return {
        failedLogins: attributes.split('pwdFailureTime:').length - 1,
        isLocked: attributes.includes('pwdAccountLockedTime:'),
      }
    },
    stop,
  }
}
