import * as queues from '../../../client/api/queues/index.js'
import {isAvailable, isElecting} from '../../../model/queue_counts.js'
import {listBindingCopies} from '../bindings.js'
import {hasOldQueue} from './definition.js'
import type {QueueGroup} from './group.js'

/**
 * Deletes the old queues that are unavailable, so that their messages cannot be moved, if the plan allows that. The
 * journal keeps their bindings.
 */
export async function discardUnavailableQueues(group: QueueGroup): Promise<void> {
  const {client, vhost} = group
  const candidates = group.members.filter((member) => member.item.discardsIfUnavailable && hasOldQueue(member))
  await group.forEach(candidates, async (member) => {
    const {item} = member
    const [queue] = await queues.list(client, vhost, ['name', 'messages'], {name: item.name, source: 'queue'})
    if (!queue || isAvailable(queue) || isElecting(queue)) return
    item.bindings = (await listBindingCopies(client, {...item, kind: 'queue'}, item.name)).map(({old}) => old)
    await group.context.run.saveJournal()
    await queues.remove(client, vhost, item.name, [])
    member.queue = undefined
    member.wasDeleted = true
  })
}
