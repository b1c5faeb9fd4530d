import type {Context} from '../../../output/context.js'
import type {ItemFilter} from '../plan/item_filter.js'
import type {AccessOptions} from './access.js'

export interface LoadOptions {
  /** For standard input, `${env:NAME}`, and the redactor that learns the secrets. */
  context: Pick<Context, 'io' | 'env'>
  /** The value of `--vhost`, which takes precedence over the virtual host of a file. */
  vhost?: string | undefined
  /** The only virtual host that the objects may belong to or connect to. Default: any. `loadDesiredState` uses `vhost`. */
  onlyVhost?: string | undefined
  /** The virtual host to use if neither the flag nor the file names one. */
  defaultVhost: string
  /** Files that override fields of the objects in the other files. Later files take precedence. */
  overrides?: readonly string[] | undefined
  /** Whether the files are only validated. Unresolved references are then warnings instead of errors. */
  isValidationOnly?: boolean
  /** The objects that will be compared. The others may keep unresolved references. Default: all. */
  filter?: ItemFilter
  access: AccessOptions
}
