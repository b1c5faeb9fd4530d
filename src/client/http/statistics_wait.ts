import {ignoreError, ToolError} from '../../lib/errors.ts'
import {collectionDelayMs, emissionIntervalMs} from '../data_sources.ts'

interface WaitingClient {
  changes: {hasStarted: boolean}
  getText(path: string): Promise<string>
  pause(subject: string, durationMs: number): Promise<void>
}

/** Waits for the statistics to refresh, at most once per command, if `wait_for_statistics` is set. */
export class StatisticsWait {
  isOver = false
  #promise: Promise<void> | undefined

  get hasStarted(): boolean {
    return this.#promise !== undefined
  }

  /** Returns whether it has waited. Concurrent callers share one wait, and there is none after a write. */
  async run(client: WaitingClient): Promise<boolean> {
    if (this.isOver || client.changes.hasStarted) return false
    this.#promise ??= fetchDelayMs(client).then((delayMs) => client.pause('the statistics to refresh', delayMs))
    await this.#promise
    this.isOver = true
    return true
  }
}

/** Only administrators may read the intervals. For other users, the defaults are assumed. */
async function fetchDelayMs(client: WaitingClient): Promise<number> {
  const settings = await client.getText('/config/effective').catch(ignoreError(ToolError))
  const matches = settings?.matchAll(/\{(?:collect_statistics|quorum_tick|stream_tick)_interval,(\d+)\}/g) ?? []
  return Math.max(emissionIntervalMs, ...[...matches].map(([, ms]) => Number(ms))) + collectionDelayMs
}
