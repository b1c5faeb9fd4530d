import {selectPlural} from '../../../lib/text.js'
import {seriesOf} from '../../../model/capabilities.js'
import {hasUndefinedDefaultType, hasUndefinedQueueType} from '../../../model/undefined_queue_type.js'
import {vhostSubject} from '../finding.js'
import {adviseConversion, toQueueFindings} from './queues.js'
import {gainsCapability, toPositionalArgs, type UpgradeRule} from './rule.js'

const source = 'rabbit_amqqueue.erl of 4.2.3, seen from 3.13.7 to 4.2.5'

/**
 * The old broker adds the default type `undefined` to every declaration, so that it matches the queue. The new one adds
 * `classic`. The queue and the default have to change together, which `convert_queues` does.
 */
export const undefinedQueueTypeRule: UpgradeRule = {
  name: 'undefined-queue-type',
  source,
  find(upgrade) {
    if (!gainsCapability(upgrade, 'ignoredUndefinedQueueType')) return []
    // Other queues do not survive the restart of their node.
    const affected = upgrade.cluster.snapshot.queues.filter(
      (queue) => queue.durable && !queue.exclusive && hasUndefinedQueueType(queue.arguments),
    )
    return toQueueFindings(upgrade.cluster, affected, (queues) => {
      const problem = `${selectPlural(queues, 'has', 'have')} x-queue-type "undefined", so clients that declare ${selectPlural(queues, 'it', 'them')} get 406 PRECONDITION_FAILED on ${upgrade.to}`
      return adviseConversion(upgrade, queues[0].vhost, problem)
    })
  },
}

export const undefinedDefaultTypeRule: UpgradeRule = {
  name: 'undefined-default-queue-type',
  source,
  find(upgrade) {
    // Other series report the same for a virtual host without a default type.
    if (seriesOf(upgrade.from) !== '3.13' || !gainsCapability(upgrade, 'ignoredUndefinedQueueType')) return []
    const affectedQueues = upgrade.cluster.snapshot.queues.filter((queue) => hasUndefinedQueueType(queue.arguments))
    const vhostsWithQueues = new Set(affectedQueues.map(({vhost}) => vhost))
    const problem = `has the default queue type "undefined", so its new queues cannot be redeclared on ${upgrade.to}`
    return (upgrade.vhosts ?? []).filter(hasUndefinedDefaultType).map(({name}) => ({
      objects: [vhostSubject(name)],
      ...(vhostsWithQueues.has(name)
        ? {
            message: `${problem}: change the queues together with the default, or redeclaring them will immediately fail with 406`,
          }
        : {
            message: `${problem}: set it to classic`,
            command: ['update_vhost_metadata', '--default-queue-type', 'classic', ...toPositionalArgs(name)],
          }),
    }))
  },
}
