import type {JsonObject} from '../../../lib/json.js'
import type {Category, Kind} from '../kinds/kind.js'
import type {Override} from './overrides.js'

/** An object that a file lists. */
export interface Listed {
  kind: Kind
  item: JsonObject
  /** Whether a member, such as `value.src-uri`, comes from a reference, so that nobody may see it. */
  isSecret: (member: string) => boolean
  /** Whether it stands in an export, which may name what the broker has not exported. */
  isExported: boolean
  /** Such as `orders.yaml:12`. */
  where: () => Promise<string>
  file: string
  /** As the files spell it, for a later file that replaces members of it. */
  raw: JsonObject
  /** How many files with --override were read before; 0 for all files without. */
  layer: number
}

/** A list of the broker that files describe as a whole, such as the queues of one virtual host. */
export interface Scope {
  category: Category
  /** Missing for users, virtual hosts and global parameters. */
  vhost?: string
  /** The names that the file owns there; all if it does not say. */
  owns?: RegExp
}

/** What all files together say. */
export interface Wanted {
  /** The only cluster that may be touched. */
  cluster?: string
  /** The release that an export comes from, such as `3.10.8`. */
  release?: string
  /** What `--prune` may look at. */
  scopes: Scope[]
  /** All virtual hosts that are compared, also where the files name an object only to delete it. */
  vhosts: Set<string>
  /** By the key of the object. */
  listed: Map<string, Listed>
  absent: Map<string, Listed>
  /** What files with --override have changed. */
  overrides: Override[]
  /** What RabbitMQ makes itself, so that it is left alone. */
  builtIn: Listed[]
  /** What may be wrong, such as a reference that leads to nothing where only the files are checked. */
  notes: string[]
  /** The texts that came from references. */
  secrets: Set<string>
}
