import {repeatable} from '../parser/flags.js'

/**
 * The --trust-journal flag. It confirms a journal: the record on the broker from which an interrupted queue replacement is
 * resumed or rolled back. The value is the journal's checksum, so that a journal altered after the user's review is refused.
 */
export const trustJournalFlag = {
  'trust-journal': repeatable({
    helpValue: '<checksum>',
    summary:
      'Confirm the recovery of an interrupted run that rmqctl cannot verify, or that the command does not select; the refusal shows the checksum',
  }),
}
