import {UsageError} from '../../lib/errors.ts'
import type {Context} from '../../output/context.ts'
import type {ConnectedCommand} from '../connection/connected_command.ts'

/** Calls `work` once or, with --watch, every `seconds` until interrupted, each time with a new context and deadline. */
export async function workOrWatch(
  command: ConnectedCommand & {context: Context},
  seconds: number | undefined,
  work: () => Promise<void>,
): Promise<void> {
  if (seconds === undefined) return work()
  const {connection, client, context, printer} = command
  if (connection.isShared) throw new UsageError('--watch is not supported here, because it never exits')
  const {watch} = await import('../../output/screen/watch.ts')
  await watch(context, seconds, printer.formatterName === 'json', (child) => {
    command.context = child
    connection.client = connection.withNewDeadline(child.io)
    return work()
  }).finally(() => {
    command.context = context
    connection.client = client
  })
}
