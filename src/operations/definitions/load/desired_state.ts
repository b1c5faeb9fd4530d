import type {Json, JsonObject} from '../../../lib/json.ts'
import type {Category, DefinitionItem} from '../kinds/kind.ts'
import type {DocumentPath} from '../kinds/values.ts'
import type {Override} from './overrides.ts'

/** An object that is listed in a definitions file. */
export interface DesiredItem extends DefinitionItem {
  /** Whether a field, such as `value.src-uri`, comes from a `${env:…}` or `${file:…}` reference and must be redacted. */
  isSecret: (field: string) => boolean
  /** Whether the object comes from a RabbitMQ definitions export, which may refer to objects that were not exported. */
  isExported: boolean
  /** Whether the object comes from an export and has the argument value `"undefined"`, which may stand for null. */
  isAmbiguous?: boolean
  /** The virtual host for which the object's file was written, if it names one. `--vhost` may put the object into another. */
  originalVhost?: Json | undefined
  /** Whether the object comes from an export or a dump, whose broker may have accepted invalid arguments. */
  allowsInvalidArguments?: boolean | undefined
  /** Resolves the source location of the object or of one of its fields, such as `orders.yaml:12`. */
  where: (field?: DocumentPath) => Promise<string>
  file: string
  /** The object as the file defines it, before normalisation. Override files are merged into it. */
  raw: JsonObject
  /** The object as the file defines it, for display: with `${env:…}` and `${file:…}` in place of secrets. */
  redactedRaw?: JsonObject
  /** The position of the item's file among the `--override` files, starting at 1; 0 for all base files. */
  layer: number
}

/**
 * Tests the name of an object against the pattern in `rmqctl.owns.name`.
 *
 * @throws ToolError (65) if the pattern cannot be evaluated
 */
export type NamePredicate = (name: string) => boolean

/** A collection, such as the queues of one virtual host, in which `--prune` deletes what the files do not list. */
interface ManagedScope {
  category: Category
  /** The virtual host of the objects. Absent for users, virtual hosts and global parameters. */
  vhost?: string
  /** Selects the names that may be pruned. If set, the scope prunes no users, virtual hosts or global parameters. */
  owns?: NamePredicate
}

/** The combined contents of all definitions files. */
export interface DesiredState {
  /** The cluster name in `rmqctl.cluster`. The files are refused for a cluster with another name. */
  cluster?: string
  /** The RabbitMQ version that an export comes from, such as `3.10.8`. */
  version?: string
  scopes: ManagedScope[]
  /** All virtual hosts to compare, including those in which the files only mark objects as absent. */
  vhosts: Set<string>
  /** The objects that must exist, indexed by `itemKeyOf`. */
  present: Map<string, DesiredItem>
  absent: Map<string, DesiredItem>
  overrides: Override[]
  /** The built-in or temporary objects in the files, which `apply` ignores. */
  builtIn: DesiredItem[]
  /** Warnings, such as an unresolved reference when the files are only being validated. */
  notes: string[]
  /** The values that `${env:…}` and `${file:…}` references resolved to, which must be redacted. */
  secrets: Set<string>
}
