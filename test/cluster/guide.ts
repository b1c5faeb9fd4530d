import {pages, parseCodeBlocks} from '../helpers/pages.js'

/** A command line of the guide, with the exit code from its comment. */
export interface GuideLine {
  text: string
  exitCode: number
}

/** Reads the command lines for a RabbitMQ version from docs/guides/clustering.md. */
export function readGuideLines(version: string): GuideLine[] {
  const sections = (pages['docs/guides/clustering.md'] ?? '').split(/^## /m)
  const section = sections.find((text) => version.startsWith(/: (\d+\.\d+)\n/.exec(text)?.[1] ?? '-')) ?? ''
  return parseCodeBlocks(section)
    .flatMap(({language, text}) => (language === 'sh' ? text.trimEnd().split('\n') : []))
    .map((line) => {
      const [text = '', comment = ''] = line.split(/ # (.*)/)
      return {text, exitCode: Number(/exits with (\d+)/.exec(comment)?.[1] ?? 0)}
    })
}
