import {thisMachine, which} from './broker/machine.js'

/**
 * Finds a program that `npm run test:setup` installs.
 *
 * @returns its path
 * @throws Error if it is missing, because a test that is skipped would look like one that has passed
 */
export function requireProgram(name: string): string {
  const path = which(name, thisMachine())
  if (path === undefined) throw new Error(`${name} is not installed. Install it with: npm run test:setup`)
  return path
}
