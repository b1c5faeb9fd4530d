import {whyNotRestorable} from '../../../client/api/message_losses.js'
import type {Received} from '../../../client/api/messages.js'
import * as session from '../../../client/api/session.js'
import type {HttpClient} from '../../../client/http/client.js'
import {counted} from '../../../lib/text.js'
import type {Context} from '../../../output/context.js'
import {flushDurably} from '../../../output/delivery.js'
import type {Io} from '../../../output/io.js'
import {type Order, Taking} from './drain.js'

export interface Wish extends Omit<Order, 'save' | 'findObstacle'> {
  print: (messages: Received[]) => Promise<void>
  /** Whether to stop before a message that could not be restored. */
  isBackup: boolean
  /** Whether to stop before a message that has others behind it, since those would be removed in its place. */
  isOrderUnsafe: boolean
}

/** Takes messages out of a queue, each of them after it was printed, and says what was taken if it ends early. */
export async function withdraw(
  client: HttpClient,
  context: Context,
  {print, isBackup, isOrderUnsafe, ...wish}: Wish,
): Promise<void> {
  const {io, shutdown} = context
  const {name} = wish
  const taking = new Taking(client, {
    ...wish,
    save: (found) => print(found).then(() => flushDurably(context)),
    findObstacle: async (message) => {
      if (isOrderUnsafe && message.message_count > 0)
        return `the quorum queue '${name}' has no delivery limit, so it requeues messages at its tail, and others would be removed before they are printed. Move them to a classic queue with move_messages, set a delivery-limit, or add --allow-data-loss.`
      const why = isBackup && (await whyNotRestorable(message, async () => (await session.whoami(client)).name))
      return why
        ? `the next message of '${name}' could not be restored: ${why}. It stays there: keep it in the broker with move_messages, or add --allow-data-loss.`
        : undefined
    },
  })
  const release = shutdown.addHook(() => reportEnd(io, taking, name))
  try {
    await taking.run()
  } finally {
    release()
  }
  if (taking.missed > 0)
    io.warn(
      `Warning: ${taking.missed} of these messages had left '${name}' before they could be removed, so somebody else may have them too.`,
    )
}

/** Says what was taken before the end of the program, which a signal or the output has caused. */
async function reportEnd(io: Io, taking: Taking, name: string): Promise<void> {
  await taking.end()
  const unread = await taking.keepsakes.write()
  const {removed} = taking
  const rest = `are still in '${name}', also if the output has more.`
  io.error(
    removed === 0
      ? `No message was taken: all ${rest}`
      : `${counted(removed, 'message')} ${removed === 1 ? 'was' : 'were'} taken. All others ${rest}`,
  )
  if (!unread) return
  const {count, file, lines} = unread
  const copy =
    file === undefined
      ? `No disk takes them, so here they are:\n${lines}`
      : `They are also in ${file}, which publish_message --from restores.`
  io.error(`The reader of the pipe may have missed the last ${count} of them. ${copy}`)
}
