import {fileURLToPath} from 'node:url'

const resolveFromRoot = (path: string) => fileURLToPath(new URL(`../../${path}`, import.meta.url))

export const root = resolveFromRoot('')

/** The paths of the built program, which has no type declarations. */
export const mainBundle = resolveFromRoot('dist/main.cjs')
export const program = resolveFromRoot('bin/run.cjs')
