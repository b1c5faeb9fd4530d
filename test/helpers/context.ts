import {type Context, createContext} from '../../src/output/context.js'

/**
 * Creates a context for code that is tested without a command: this process's streams, no progress line, and only the
 * given environment.
 */
export const createTestContext = (env: NodeJS.ProcessEnv = {}): Context => ({...createContext({isQuiet: true}), env})
