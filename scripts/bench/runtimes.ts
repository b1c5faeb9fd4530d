import {execFileSync} from 'node:child_process'

import {locateNodejs} from '../../test/helpers/nodejs.js'

/** A Node.js binary to benchmark with. */
export interface NodejsRuntime {
  /** Such as `24.1.0`. */
  version: string
  file: string
}

export function locateRuntime(major: number): NodejsRuntime {
  const file = locateNodejs(major)
  return {file, version: execFileSync(file, ['-p', 'process.versions.node'], {encoding: 'utf8'}).trim()}
}

/** Returns `24` for `24.1.0`. */
export const majorVersion = ({version}: NodejsRuntime) => version.replace(/\..*/, '')
