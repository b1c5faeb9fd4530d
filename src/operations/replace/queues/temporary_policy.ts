import * as policies from '../../../client/api/policies/index.ts'
import * as queues from '../../../client/api/queues/index.ts'
import {ignoreNotFound} from '../../../client/broker_errors.ts'
import {prefetch} from '../../../lib/parallel.ts'
import {overridePriority, temporaryObjectName} from '../../temporary.ts'
import type {ReplacementRun} from '../run.ts'
import {temporaryDeliveryLimit} from './definition.ts'

// Temporary queues need a policy of their own, because other policies may limit all queues. A run sets one for all of
// them, since the broker matches every queue of the virtual host again whenever a policy changes.

const toPolicyName = ({name}: ReplacementRun) => temporaryObjectName({kind: 'queue', name})

export const temporaryQueuePolicy = {
  pattern: '^rmqctl-queue-[0-9a-f]{16}$',
  'apply-to': 'queues',
  priority: overridePriority,
  definition: {'delivery-limit': temporaryDeliveryLimit},
}

const setPolicy = ({client, journal}: ReplacementRun, name: string, pattern = temporaryQueuePolicy.pattern) =>
  policies.set(client, 'policies', journal.vhost, name, {...temporaryQueuePolicy, pattern})

/** Sets a top-priority policy on the temporary queues. Operator policies still apply. Idempotent. */
export const setTemporaryPolicy = (run: ReplacementRun): Promise<void> => setPolicy(run, toPolicyName(run))

/**
 * Clears the policies of the temporary queues. One that remains, with messages that the new queue rejected, gets its
 * own policy, so that no other policy drops them.
 */
export async function clearTemporaryPolicies(run: ReplacementRun): Promise<void> {
  const {client, journal} = run
  const {vhost, items} = journal
  const tempNames = items.filter(({kind}) => kind === 'queue').map(temporaryObjectName)
  if (tempNames.length === 0) return
  const listing = prefetch(queues.list(client, vhost, ['name']))
  const policyNames = new Set((await policies.listInVhost(client, 'policies', vhost)).map(({name}) => name))
  const queueNames = new Set((await listing).map(({name}) => name))
  for (const name of tempNames) if (queueNames.has(name)) await setPolicy(run, name, `^${name}$`)
  for (const name of [...tempNames, toPolicyName(run)])
    if (policyNames.has(name) && !queueNames.has(name))
      await ignoreNotFound(policies.clear(client, 'policies', vhost, name))
}
