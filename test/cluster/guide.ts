import {pages, parseCodeBlocks} from '../helpers/pages.ts'

/** A command line of the guide, with the exit code from its comment. */
export interface GuideLine {
  text: string
  exitCode: number
  /** The output shown after its block, if it is the last line. */
  output?: string
}

/** Reads the command lines for a RabbitMQ version from docs/guides/clustering.md. */
export function readGuideLines(version: string): GuideLine[] {
  const sections = (pages['docs/guides/clustering.md'] ?? '').split(/^## /m)
  const section = sections.find((text) => version.startsWith(/: (\d+\.\d+)\n/.exec(text)?.[1] ?? '-')) ?? ''
  return parseCodeBlocks(section)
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
