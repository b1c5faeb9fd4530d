import {ignoreError, ToolError} from '../../lib/errors.js'
import {collectionDelayMs, emissionIntervalMs} from '../data_sources.js'

interface WaitingClient {
  changes: {hasStarted: boolean}
  getText(path: string): Promise<string>
  pause(subject: string, durationMs: number): Promise<void>
}

/**
 * Waits for the management statistics to refresh, at most once per command. The setting `wait_for_statistics` enables it.
 */
export class StatisticsWait {
  isOver = false
  #promise: Promise<void> | undefined

  get hasStarted(): boolean {
    return this.#promise !== undefined
  }

  /**
   * Waits for the management statistics to refresh; concurrent callers share one wait. Returns at once if the command has
   * already waited or has begun to write.
   *
   * @returns whether it has waited
   */
  async run(client: WaitingClient): Promise<boolean> {
    if (this.isOver || client.changes.hasStarted) return false
    this.#promise ??= fetchDelayMs(client).then((delayMs) => client.pause('the statistics to refresh', delayMs))
    await this.#promise
    this.isOver = true
    return true
  }
}

/**
 * Returns how long the management statistics take to refresh, from `collect_statistics_interval` (or
 * `quorum_tick_interval` or `stream_tick_interval`, if longer) in `GET /api/config/effective`. Only administrators may
 * read those; for other users, the defaults are assumed. An interval below five seconds counts as five, and
 * `collectionDelayMs` is added.
 */
async function fetchDelayMs(client: WaitingClient): Promise<number> {
  const settings = await client.getText('/config/effective').catch(ignoreError(ToolError))
  const matches = settings?.matchAll(/\{(?:collect_statistics|quorum_tick|stream_tick)_interval,(\d+)\}/g) ?? []
  return Math.max(emissionIntervalMs, ...[...matches].map(([, ms]) => Number(ms))) + collectionDelayMs
}
