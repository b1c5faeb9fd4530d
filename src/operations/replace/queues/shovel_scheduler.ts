import type {HttpClient} from '../../../client/http/client.ts'
import {clock} from '../../../lib/clock.ts'
import {Mutex} from '../../../lib/parallel.ts'
import type {ShovelOutcome} from '../../messages/move/route.ts'
import {type ChunkOptions, moveChunk} from '../../messages/move/shovel.ts'
import {generateTemporaryName} from '../../temporary.ts'

const headStartMs = 1000

/**
 * Schedules the temporary shovels of a queue replacement in the way that is fastest for the broker (measured on 4.2.5):
 *
 * - A shovel takes a cluster-wide lock when it starts and when it ends, and backs off for seconds if another one has it. So
 *   short moves run one after the other.
 * - Shovel names are reused, because each new name leaves a supervisor behind that slows later shovels; see
 *   `ChunkOptions.shovelName`.
 */
export class ShovelScheduler {
  readonly #unusedNames: string[] = []
  readonly #lock = new Mutex()

  /** Moves messages with one shovel, once the previous shovel has ended or has run for a second. */
  async move(client: HttpClient, chunk: Omit<ChunkOptions, 'shovelName'>): Promise<ShovelOutcome> {
    const endTurn = await this.#lock.acquire()
    const cancelTimer = clock.setTimer(endTurn, headStartMs)
    try {
      const name = this.#unusedNames.pop() ?? generateTemporaryName('move')
      const outcome = await moveChunk(client, {...chunk, shovelName: name})
      // After a disruption the shovel may still be running, and reusing its name would duplicate messages.
      if (!outcome.wasDisrupted) this.#unusedNames.push(name)
      return outcome
    } finally {
      cancelTimer()
      endTurn()
    }
  }
}
