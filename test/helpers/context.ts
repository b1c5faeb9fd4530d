import {PassThrough} from 'node:stream'
import {type Context, createContext} from '../../src/output/context.ts'

/**
 * Creates a context for code that is tested without a command: this process's streams, no progress line, and only the
 * given environment.
 */
export const createTestContext = (env: NodeJS.ProcessEnv = {}): Context => ({...createContext({isQuiet: true}), env})

/** Like `createTestContext`, for code that prints warnings. All output is discarded. */
export function createSilentContext(): Context {
  const sink = new PassThrough().resume()
  return createContext({isQuiet: true, runtime: {stdin: new PassThrough(), stdout: sink, stderr: sink, env: {}}})
}
