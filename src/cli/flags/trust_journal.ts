import {repeatable} from '../parser/flags.ts'

/** The value is the journal's checksum, so that a journal altered after the user's review is refused. */
export const trustJournalFlag = {
  'trust-journal': repeatable({
    helpValue: '<checksum>',
    summary:
      'Confirm the recovery of an interrupted run that rmqctl cannot verify, or that the command does not select; the refusal shows the checksum',
  }),
}
