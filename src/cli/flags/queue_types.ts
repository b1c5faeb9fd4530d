import * as Flags from '@oclif/core/flags'

import {UsageError} from '../../lib/errors.ts'

const queueTypes = ['quorum', 'stream', 'classic']

export const defaultQueueTypeFlag = {
  'default-queue-type': Flags.string({
    helpValue: '<type>',
    summary: 'Default queue type: quorum, classic or stream',
  }),
}

/** RabbitMQ 3.10.8 accepts an unknown default type, but then fails to declare queues. @throws UsageError (65) */
export function assertQueueType(type: string | undefined): void {
  if (type === undefined || queueTypes.includes(type)) return
  if (type === '') throw UsageError.badArgument('Default queue type must not be an empty string')
  throw UsageError.badArgument(`Default queue type must be one of: ${queueTypes.join(', ')}. Provided: ${type}`)
}
