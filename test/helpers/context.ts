import {type Context, createContext} from '../../src/output/context.js'

/** A context for code that is tested without a command: the streams of this process, no progress line, and only this environment. */
export const testContext = (env: NodeJS.ProcessEnv = {}): Context => ({...createContext({isQuiet: true}), env})
