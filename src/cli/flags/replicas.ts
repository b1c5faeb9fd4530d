import * as Flags from '@oclif/core/flags'

import {UsageError} from '../../lib/errors.js'

export const membershipFlag = {
  membership: Flags.string({
    helpValue: '<promotable|voter>',
    summary: 'Let the new replica vote once it has caught up (promotable, the default) or at once (voter)',
  }),
}

/** @throws UsageError for an unknown membership */
export function assertMembership(name: string | undefined): void {
  if (name !== undefined && !['promotable', 'voter', 'non_voter'].includes(name))
    throw new UsageError(`"voter status '${name}' is not recognised."`)
}

export const patternFlags = {
  'vhost-pattern': Flags.string({
    default: '.*',
    helpValue: '<pattern>',
    summary: 'Regular expression for the names of the virtual hosts',
  }),
  'queue-pattern': Flags.string({
    default: '.*',
    helpValue: '<pattern>',
    summary: 'Regular expression for the names of the queues',
  }),
}

export const errorsOnlyFlag = {
  'errors-only': Flags.boolean({summary: 'Print only the queues whose change failed'}),
}
