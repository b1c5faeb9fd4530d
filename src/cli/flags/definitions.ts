/** Arguments and flags that the commands for definitions files share. */

import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import type {InferredFlags} from '@oclif/core/interfaces'
import {repeatable} from '../parser/flags.js'

export const definitionFileArgs = {
  file: Args.string({
    required: true,
    multiple: true,
    description: 'Definitions file in JSON or YAML, a folder of such files, or - for standard input',
  }),
}

export const overrideFlag = {
  override: repeatable({
    helpValue: '<file>',
    summary:
      'A file whose objects replace members of those in the other files, such as the settings of one environment',
  }),
}

export const scopeFlags = {
  ...overrideFlag,
  prune: Flags.boolean({summary: 'Also delete what the files do not list, in their categories and virtual hosts'}),
  'prune-users': Flags.boolean({summary: 'Also delete users that the files do not list'}),
  'prune-vhosts': Flags.boolean({
    summary: 'Also delete virtual hosts that the files do not list, with all that is in them',
  }),
  only: repeatable({
    helpValue: '<kind[/pattern]>',
    summary: "Handle a part of the files, such as policies or 'queues/^billing'",
  }),
}

export const toScopeOptions = (flags: InferredFlags<typeof scopeFlags>) => ({
  prune: flags.prune,
  pruneUsers: flags['prune-users'],
  pruneVhosts: flags['prune-vhosts'],
  only: flags.only,
})
