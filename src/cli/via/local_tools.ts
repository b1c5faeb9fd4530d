import {readFileSync, realpathSync, statSync} from 'node:fs'
import {basename} from 'node:path'
import {listExecutables} from '../../config/executables.ts'
import {ToolError} from '../../lib/errors.ts'

/** The file names of rmqctl's entry points: in the npm package, and in the packages that include Node.js. */
const entryPoints = ['run.cjs', 'rmqctl']

/** The size up to which a program in PATH is read to see whether it is only a script that calls rmqctl. */
const maxWrapperBytes = 1024

/**
 * Lists the paths of the programs in PATH that are named `tool`, such as `rabbitmqctl`. It omits symlinks to rmqctl, and
 * short wrapper scripts that contain `rmqctl --script-name`. Other wrappers for rmqctl are not detected here; see
 * `runHiddenTool`.
 */
export const listLocalTools = (env: NodeJS.ProcessEnv, tool: string): string[] =>
  listExecutables(env, tool).filter((path) => !isRmqctl(path))

/** Returns the path of RabbitMQ's own tool. `source` is where `local` was set. @throws ToolError (69) if not in PATH */
export function getLocalTool(env: NodeJS.ProcessEnv, tool: string, source: string): string {
  const [path] = listLocalTools(env, tool)
  if (path !== undefined) return path
  throw new ToolError(
    `${source} is 'local', but RabbitMQ's own ${tool} is not in PATH: add its directory, such as /usr/sbin.`,
    'unavailable',
  )
}

function isRmqctl(path: string): boolean {
  try {
    const target = realpathSync(path)
    if (entryPoints.includes(basename(target)) || target === realpathSync(process.argv[1] ?? '')) return true
    return statSync(target).size <= maxWrapperBytes && /\brmqctl\S* +--script-name/.test(readFileSync(target, 'latin1'))
  } catch {
    // A program can be executable without being readable.
    return false
  }
}
