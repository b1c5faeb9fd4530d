import {execFileSync} from 'node:child_process'

import {portableNodeOf} from '../../test/helpers/nodes.js'

/** A release of Node.js to measure with. */
export interface Node {
  /** such as `24.1.0` */
  version: string
  file: string
}

export function nodeAt(major: number): Node {
  const file = portableNodeOf(major)
  return {file, version: execFileSync(file, ['-p', 'process.versions.node'], {encoding: 'utf8'}).trim()}
}

/** Such as `24` for `24.1.0`. */
export const majorOf = ({version}: Node) => version.replace(/\..*/, '')
