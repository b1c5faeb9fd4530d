import {repeatable} from '../parser/flags.js'

/**
 * The flag that confirms the journal of an interrupted run. Its value is a checksum, so that it confirms only the journal
 * that the user has seen.
 */
export const trustJournalFlag = {
  'trust-journal': repeatable({
    helpValue: '<checksum>',
    summary:
      'Confirm the recovery of an interrupted run that rmqctl cannot verify, or that the command does not select; the refusal shows the checksum',
  }),
}
