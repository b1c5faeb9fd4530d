import {supports} from '../../../model/capabilities.js'
import type {UpgradeContext} from './rule.js'

/**
 * Advises to convert the queues of a virtual host. It has to be all of them: only then does the default queue type
 * change, without which clients that send no type get 406.
 */
export function adviseConversion({cluster, from}: UpgradeContext, vhost: string): {message: string; command: string[]} {
  const command = ['convert_queues', '-p', vhost]
  if (!supports(from, 'defaultQueueTypeUpdate'))
    return {
      message: `convert to quorum queues on 3.13, because on ${from} clients would have to send x-queue-type`,
      command: [...command, '--dry-run'],
    }
  const message = 'convert the classic queues of the virtual host to quorum queues'
  const hasClients = cluster.snapshot.connections.some((connection) => connection.vhost === vhost)
  return hasClients
    ? {message: `${message}, which temporarily blocks their clients`, command: [...command, '--disconnect']}
    : {message, command}
}
