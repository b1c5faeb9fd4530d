import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import type {GrowOptions} from '../../client/api/queues/replicas.ts'
import {UsageError} from '../../lib/errors.ts'
import {compileBytePattern} from '../../model/byte_pattern.ts'

export const membershipFlag = {
  membership: Flags.string({
    helpValue: '<promotable|voter>',
    summary: 'When the new replica can vote: after catching up (promotable, the default) or immediately (voter)',
  }),
}

export function assertMembership(name: string | undefined): void {
  if (name !== undefined && !['promotable', 'voter', 'non_voter'].includes(name))
    throw new UsageError(`"voter status '${name}' is not recognised."`)
}

export function assertStrategy(strategy: string): void {
  if (strategy !== 'all' && strategy !== 'even') throw new UsageError(`"strategy '${strategy}' is not recognised."`)
}

export const strategyArg = (plural: 'queues' | 'streams') =>
  Args.string({
    required: true,
    description: `Matching ${plural} to grow: all, or even for those with an even number of replicas`,
  })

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

type GrowFlags = Record<keyof typeof patternFlags, string> & Pick<GrowOptions, 'membership'>

export const toGrowOptions = (strategy: string, flags: GrowFlags): GrowOptions => ({
  strategy: strategy as GrowOptions['strategy'],
  // Like rabbitmq-queues, compiles the patterns only when there is a queue to match.
  isMatch: (vhost, queue) =>
    compileBytePattern(flags['vhost-pattern'])(vhost) && compileBytePattern(flags['queue-pattern'])(queue),
  membership: flags.membership,
})

export const errorsOnlyFlag = {
  'errors-only': Flags.boolean({summary: 'Print only the queues whose change failed'}),
}

export const growFlags = {...patternFlags, ...membershipFlag, ...errorsOnlyFlag}
