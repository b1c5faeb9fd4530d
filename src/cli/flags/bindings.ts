/** Arguments and flags that `declare_binding` and `delete_binding` share. */

import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import type {InferredFlags} from '@oclif/core/interfaces'

import type {BindingIdentity} from '../../client/api/bindings/index.ts'
import {timeout, vhost} from '../parser/flags.ts'
import {pairsFlag, parsePairs} from './pairs.ts'

export const bindingArgs = {
  source: Args.string({required: true, description: 'Source exchange'}),
  destination: Args.string({required: true, description: 'Destination queue, or exchange with --to-exchange'}),
}

export const bindingFlags = {
  ...vhost,
  'routing-key': Flags.string({helpValue: '<key>', summary: 'Routing key, or pattern for a topic exchange'}),
  argument: pairsFlag('Argument such as x-match=any; parsed as JSON if valid, otherwise a string; can be repeated'),
  'to-exchange': Flags.boolean({summary: 'Treat the destination as an exchange'}),
  ...timeout,
}

type BindingArgs = {source: string; destination: string}

type BindingFlags = InferredFlags<typeof bindingFlags> & {vhost: string}

export const parseBinding = async (args: BindingArgs, flags: BindingFlags): Promise<BindingIdentity> => ({
  vhost: flags.vhost,
  ...args,
  destination_type: flags['to-exchange'] ? 'exchange' : 'queue',
  routing_key: flags['routing-key'] ?? '',
  arguments: await parsePairs('argument', flags.argument),
})

/** Describes a binding for a banner, such as `'events' to queue 'invoices' in vhost '/'`. */
export const describeBinding = ({source, destination}: BindingArgs, flags: BindingFlags) =>
  `'${source}' to ${flags['to-exchange'] ? 'exchange' : 'queue'} '${destination}' in vhost '${flags.vhost}'`
