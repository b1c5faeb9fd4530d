import * as Flags from '@oclif/core/flags'

export const rateFlag = {
  rate: Flags.integer({
    min: 1,
    helpValue: '<messages>',
    summary: 'Deliver about this many messages a second (default: as fast as possible)',
  }),
}
