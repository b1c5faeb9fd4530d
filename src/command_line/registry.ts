import {built} from './built.js'
import type {Manifest} from './manifest.js'

/** Where the program finds its commands: in the build, or in the sources for tests and `bin/dev.js`. */
export interface Registry {
  /** Reads the aliases of each command by its id, and the ids that only rmqctl has. The caller may change the result. */
  readNames(): {names: Manifest['names']; own: string[]}
  /** Reads the whole manifest, which is much larger than the names. */
  readManifest(): Pick<Manifest, 'version' | 'commands'>
  /** Loads the file of a command. */
  importCommand(id: string): Promise<{default: unknown}> | undefined
}

let current = built

export const registry = (): Registry => current

export function setRegistry(other: Registry): void {
  current = other
}
