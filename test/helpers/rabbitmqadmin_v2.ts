import {existsSync, readdirSync} from 'node:fs'
import {machine} from 'node:os'
import {join} from 'node:path'

import {chrootPath} from './broker/chroot.ts'
import {detectMachine} from './broker/machine.ts'

/**
 * Returns the command line that starts rabbitmqadmin v2, which is installed with the RabbitMQ of Debian sid.
 * Returns `undefined` if `npm run test:setup` has not installed that version.
 */
export function findRabbitmqadminV2(): [string, ...string[]] | undefined {
  const root = chrootPath('sid', detectMachine())
  const file = join(root, 'usr/bin/rabbitmqadmin')
  if (!existsSync(file)) return undefined
  // It fails without CA certificates, which the chroot lacks. So it runs outside, with the chroot's libraries.
  const libraries = join(root, `usr/lib/${machine()}-linux-gnu`)
  const loader = readdirSync(libraries).find((name) => name.startsWith('ld-linux'))
  return loader ? [join(libraries, loader), '--library-path', libraries, file] : undefined
}
