import {useCompileCache} from './lib/compile_cache.js'
import {findFallbackHome} from './lib/home_directory.js'

/** The entry point of `bin/run.cjs`. It first replaces an unusable `HOME`, which oclif reads while it is imported. */
export async function start(): Promise<void> {
  const fallbackHome = findFallbackHome()
  if (fallbackHome !== undefined) process.env.HOME = fallbackHome
  useCompileCache(process.env)
  const {run} = await import('./main.js')
  await run()
}
