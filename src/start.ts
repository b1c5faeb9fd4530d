import {useCompileCache} from './lib/compile_cache.ts'
import {findFallbackHome} from './lib/home_directory.ts'

/** The entry point of `bin/run.cjs`. It first replaces an unusable `HOME`, which oclif reads while it is imported. */
export async function start(): Promise<void> {
  const fallbackHome = findFallbackHome()
  if (fallbackHome !== undefined) process.env.HOME = fallbackHome
  useCompileCache(process.env)
  const {run} = await import('./main.ts')
  await run()
}
