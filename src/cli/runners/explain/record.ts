import type {Command} from '@oclif/core/command'
import {Recorder} from '../../../client/http/recorder.js'
import {Capture, captured} from '../../../output/capture.js'
import type {BaseCommand, Rehearsal} from '../../base/base.js'
import type {Runnable} from '../../parser/load.js'

/** Keeps the output of a command, but lets it read stdin. */
class SilentStreams extends Capture {
  override get stdin() {
    return process.stdin
  }
}

/** What a command would do, up to its first error. */
export interface Rehearsed extends Rehearsal {
  /** The error, if one shows without changing anything. */
  error?: unknown
}

/** Runs a command without changing anything: requests that only read are sent, and all others are recorded. */
export async function rehearse(command: Runnable): Promise<Rehearsed> {
  const recorder = new Recorder()
  const rehearsal: Rehearsal = {recorder}
  // Every command extends this class.
  const rehearsed = command as BaseCommand<typeof Command>
  rehearsed.rehearsal = rehearsal
  try {
    await captured(new SilentStreams(), () => Promise.race([command.start(), recorder.over]))
    return rehearsal
  } catch (error) {
    return {...rehearsal, error}
  } finally {
    await recorder.close()
  }
}
