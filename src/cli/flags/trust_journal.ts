import {repeatable} from '../parser/flags.js'

/** For the commands that resume a run. The value is a checksum, so that it confirms only what the user has seen. */
export const trustJournalFlag = {
  'trust-journal': repeatable({
    helpValue: '<checksum>',
    summary:
      'Confirm the recovery of an interrupted run that rmqctl cannot verify, or that the command does not select; the refusal shows the checksum',
  }),
}
