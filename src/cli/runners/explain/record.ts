import {Recorder} from '../../../client/http/recorder.js'
import {Capture} from '../../../output/capture.js'
import type {NestedConfig, Recording} from '../../base/base.js'
import type {CommandClass} from '../../parser/load.js'
import {createCommand} from '../../parser/load.js'

/** What a command would do, up to its first error. */
export interface RecordingResult extends Recording {
  /** The first error that occurs without making a change. */
  error?: unknown
}

/** Runs a command without changing anything: read-only requests are sent, and all others are only recorded. */
export async function recordCommand(
  Class: CommandClass,
  {invocation, context, parent}: NestedConfig,
): Promise<RecordingResult> {
  // The output is discarded, but the command may read stdin.
  const capture = new Capture(context, {openStdin: () => context.io.root.stdin})
  const recorder = new Recorder()
  const recording: Recording = {recorder}
  const command = createCommand(Class, {invocation, context: capture.context, recording, parent})
  try {
    await Promise.race([command.start(), recorder.pollingDetected])
    return recording
  } catch (error) {
    return {...recording, error}
  } finally {
    await recorder.close()
  }
}
