import {detectMachine, which} from './broker/machine.ts'

/**
 * Returns the path of a program that `npm run test:setup` installs.
 *
 * @throws Error if it is missing, because a skipped test would look like a passed one
 */
export function requireProgram(name: string): string {
  const path = which(name, detectMachine())
  if (path === undefined) throw new Error(`${name} is not installed. Install it with: npm run test:setup`)
  return path
}
