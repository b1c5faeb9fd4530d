import type {Context} from '../../../output/context.js'
import type {ItemFilter} from '../plan/item_filter.js'
import type {AccessOptions} from './access.js'

export interface LoadOptions {
  /** Provides standard input, the variables for `${env:NAME}`, and the redactors with which secrets are registered. */
  context: Pick<Context, 'io' | 'env'>
  /** The value of `--vhost`, which takes precedence over the virtual host of a file. */
  vhost?: string | undefined
  /**
   * Confines the definitions to one virtual host: it is an error if an object does not belong to it, or has a local URI
   * of another virtual host, as a shovel may. `loadDesiredState` sets it to the value of `--vhost`. Default: no
   * restriction.
   */
  onlyVhost?: string | undefined
  /** The virtual host to use if neither `--vhost` nor the definitions file names one. */
  defaultVhost: string
  /** Files that override fields of the objects in the other files. Later files take precedence. */
  overrides?: readonly string[] | undefined
  /**
   * Whether the files are only validated. A reference to a missing variable or file is then a warning instead of an
   * error.
   */
  isValidationOnly?: boolean
  /** Selects the objects to compare (`--only`). The others may keep unresolved `${…}` references. Default: all. */
  filter?: ItemFilter
  access: AccessOptions
}
