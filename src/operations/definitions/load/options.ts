import type {Context} from '../../../output/context.ts'
import type {ItemFilter} from '../plan/item_filter.ts'
import type {AccessOptions} from './access.ts'

export interface LoadOptions {
  /** Provides standard input, the variables for `${env:NAME}`, and the redactors with which secrets are registered. */
  context: Pick<Context, 'io' | 'env'>
  /** The value of `--vhost`, which takes precedence over the virtual host of a file. */
  vhost?: string | undefined
  /** The virtual host to which all objects and local URIs must belong. `loadDesiredState` sets it to `--vhost`. */
  onlyVhost?: string | undefined
  /** The virtual host to use if neither `--vhost` nor the definitions file names one. */
  defaultVhost: string
  /** Files that override fields of the objects in the other files. Later files take precedence. */
  overrides?: readonly string[] | undefined
  /** Whether the files are only validated, so that a reference to a missing variable or file is only a warning. */
  isValidationOnly?: boolean
  /** Selects the objects to compare (`--only`). The others may keep unresolved `${…}` references. Default: all. */
  filter?: ItemFilter
  access: AccessOptions
}
