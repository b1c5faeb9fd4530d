import {parseCodeBlocks, readSection, readWalkthrough} from '../helpers/pages.ts'

/** A command line of the guide, with the exit code from its comment. */
export interface GuideLine {
  text: string
  exitCode: number
  /** The output shown after its block, if it is the last line. */
  output?: string
}

/** Reads the command lines for a RabbitMQ version from the guide to clusters and the walk-throughs. */
export function readGuideLines(version: string): GuideLine[] {
  const text = version.startsWith('3.')
    ? readWalkthrough('cluster-3.10')
    : readSection('docs/guides/clusters.md', 'Create a cluster') + readWalkthrough('cluster-4.0')
  return parseCodeBlocks(text)
    .filter(({language}) => language === 'sh')
    .flatMap(({text: script, output}) => {
      const lines = script.trimEnd().split('\n')
      return lines.map((line, index) => {
        const [text = '', comment = ''] = line.split(/ # (.*)/)
        const exitCode = Number(/exits with (\d+)/.exec(comment)?.[1] ?? 0)
        return {text, exitCode, ...(output && index === lines.length - 1 && {output})}
      })
    })
}
