/** Arguments and flags that the commands for definitions files share. */

import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import type {InferredFlags} from '@oclif/core/interfaces'
import type {ConnectionFlags} from '../../config/layers.ts'
import {listOwnCredentials} from '../../config/own_credentials.ts'
import type {Settings} from '../../config/resolve.ts'
import type {AccessOptions} from '../../operations/definitions/load/access.ts'
import {ItemFilter} from '../../operations/definitions/plan/item_filter.ts'
import type {Context} from '../../output/context.ts'
import {repeatable} from '../parser/flags.ts'

export const definitionFileArgs = {
  file: Args.string({
    required: true,
    multiple: true,
    description: 'Definitions file in JSON or YAML, a directory of such files, or - for standard input',
  }),
}

export const overrideFlag = {
  override: repeatable({
    helpValue: '<file>',
    summary: 'File whose fields override those in the other files, for example for one environment',
  }),
}

export const accessFlags = {
  'allow-env': repeatable({
    helpValue: '<names>',
    summary: "The only variables that the files may reference, such as 'REGION,APP_*'",
  }),
  'allow-dir': repeatable({
    helpValue: '<directory>',
    summary: 'Another directory that file references and symbolic links may point into',
  }),
}

/**
 * Converts --allow-env and --allow-dir to the limits on what `${env:NAME}` and `${file:PATH}` may read.
 *
 * @param settings used to protect rmqctl's own credentials from such references; absent if no broker is used
 */
export const toAccessOptions = (
  flags: Pick<InferredFlags<typeof accessFlags>, keyof typeof accessFlags> & ConnectionFlags,
  context: Context,
  settings?: Settings,
): AccessOptions => ({
  variables: flags['allow-env']?.flatMap((names) => names.split(/\s*,\s*/)),
  directories: flags['allow-dir'],
  getOwnCredentials: () => listOwnCredentials(flags, context, settings),
})

export const scopeFlags = {
  ...overrideFlag,
  prune: Flags.boolean({
    summary: 'Delete objects that the files do not list, within their categories and virtual hosts',
  }),
  'prune-users': Flags.boolean({summary: 'Also delete users that the files do not list'}),
  'prune-vhosts': Flags.boolean({
    summary: 'Also delete virtual hosts that the files do not list, including their contents',
  }),
  only: repeatable({
    helpValue: '<kind[/pattern]>',
    summary: "Limit the plan to some objects, such as policies or 'queues/^billing'",
  }),
}

export const toScopeOptions = (flags: InferredFlags<typeof scopeFlags>) => ({
  prune: flags.prune,
  pruneUsers: flags['prune-users'],
  pruneVhosts: flags['prune-vhosts'],
  filter: new ItemFilter(flags.only),
})
