import type {ReceivedMessage} from '../../../client/api/messages/index.ts'
import {findRestoreBlocker} from '../../../client/api/messages/losses.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {pluralize} from '../../../lib/text.ts'
import type {Queue} from '../../../model/queue.ts'
import type {Context} from '../../../output/context.ts'
import {flushDurably} from '../../../output/delivery.ts'
import type {Io} from '../../../output/io.ts'
import {type BackupFile, BackupFileError} from './backup_file.ts'
import {Drain, type DrainOptions} from './drain.ts'
import {returnExceeded} from './exceeded_messages.ts'

export interface BackupOptions
  extends Omit<DrainOptions, 'vhost' | 'name' | 'save' | 'savesToFile' | 'findBlocker' | 'returnExceeded'> {
  queue: Queue
  print: (messages: ReceivedMessage[]) => Promise<void>
  /** The file to which the messages are written instead of being printed. */
  file?: BackupFile | undefined
  /** Whether to stop at the first message that a later restore could not republish intact; see `findRestoreBlocker`. */
  isBackup: boolean
}

/**
 * Prints messages, or writes them to `file`, and then removes them from the queue. If the process is interrupted,
 * reports how many were removed.
 *
 * @throws ToolError (65) if `isBackup` is set and a later restore could not republish the next message intact; see also
 *   `Drain.run`
 */
export async function backUpMessages(
  client: HttpClient,
  context: Context,
  {queue, print, file, isBackup, ...options}: BackupOptions,
): Promise<Pick<Drain, 'removed' | 'remainingCount' | 'cutOffCount'>> {
  const {io, shutdown} = context
  const {vhost, name} = queue
  const drain = new Drain(client, {
    ...options,
    vhost,
    name,
    save: (batch) => (file ? file.append(batch) : print(batch).then(() => flushDurably(context))),
    savesToFile: file !== undefined,
    returnExceeded: (exceeded) => returnExceeded(client, io, {queue, plan: options.plan}, exceeded),
    findBlocker: async (message) => {
      const reason = isBackup && (await findRestoreBlocker(client, message))
      return reason
        ? `the next message of '${name}' could not be restored: ${reason}. Use move_messages to keep it intact, or add --allow-data-loss.`
        : undefined
    },
  })
  const destination = file ? `The file ${file.path}` : 'The reader of the pipe'
  let reporting: Promise<void> | undefined
  const report = () => (reporting ??= reportInterruption(context, drain, name, destination))
  const removeShutdownHook = shutdown.addHook(report)
  try {
    await drain.run()
  } catch (error) {
    if (error instanceof BackupFileError) await report()
    throw error
  } finally {
    // Otherwise the process could exit before the shutdown hook has written the recovery file.
    await reporting
    removeShutdownHook()
    warnOfDifferences(io, drain, name, options.isLossAllowed)
  }
  return drain
}

function warnOfDifferences(io: Io, {missedCount, exceededCount}: Drain, name: string, isLossAllowed: boolean): void {
  if (exceededCount > 0)
    io.warn(
      `Warning: '${name}' has itself dropped or dead-lettered ${exceededCount} of these messages, at its delivery limit.`,
    )
  if (missedCount > 0 && isLossAllowed)
    io.warn(
      `Warning: this command did not remove ${missedCount} of these messages, because the head of '${name}' changed after they were read. They may still be in the queue.`,
    )
}

/** Stops the removal, reports its extent, and writes what the output may have missed to a recovery file. */
async function reportInterruption({io, shutdown}: Context, drain: Drain, name: string, destination: string) {
  await drain.stop(shutdown.createInterruption())
  const recovered = await drain.recoveryBuffer.writeToFile()
  const {removed} = drain
  const remainderText = `are still in '${name}', even if they appear in the output.`
  io.alert(
    removed === 0
      ? `No message was removed: all ${remainderText}`
      : `${pluralize(removed, 'message')} ${removed === 1 ? 'was' : 'were'} removed. All others ${remainderText}`,
  )
  if (!recovered) return
  const {count, file, lines} = recovered
  const recoveryText =
    file === undefined
      ? 'A recovery file could not be written, so the messages follow:'
      : `They are also in ${file}, which publish_message --from restores.`
  io.alert(`${destination} may have missed the last ${count} of them. ${recoveryText}`)
  if (file === undefined) io.errorVerbatim(lines)
}
