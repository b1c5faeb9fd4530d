import {readdirSync, readFileSync} from 'node:fs'

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')

/** The Markdown documentation by path, such as `docs/guides/messages.md`. */
export const pages: Record<string, string> = Object.fromEntries(
  ['', 'docs/', 'docs/guides/', 'docs/reference/', 'docs/internals/'].flatMap((directory) =>
    readdirSync(new URL(`../../${directory || '.'}`, import.meta.url))
      .filter((name) => name.endsWith('.md'))
      .map((name) => [directory + name, read(directory + name)]),
  ),
)

/** Returns a section of a page, from its heading of level two to the next. */
export function readSection(page: string, title: string): string {
  const section = pages[page]?.split(/^(?=## )/m).find((text) => text.startsWith(`## ${title}\n`))
  if (!section) throw new Error(`${page} has no section "${title}".`)
  return section
}

/** Returns a walk-through that teaches RabbitMQ, and so is no page of the manual. Its examples are run like those of a page. */
export const readWalkthrough = (name: string): string => read(`test/data/walkthroughs/${name}.md`)

export interface CodeBlock {
  language: string
  text: string
  /** The contents of a `text` block that immediately follows. */
  output?: string
  /** False after the comment `<!-- Not tested: … -->`, because it needs something that tests cannot provide. */
  isTested: boolean
}

export const parseCodeBlocks = (page: string): CodeBlock[] =>
  [...page.matchAll(/^(<!-- Not tested: [^\n]* -->\n)?```(\w*)\n(.*?)^```$(?:\n\n```text\n(.*?)^```$)?/gms)].map(
    ([, comment, language = '', text = '', output]) => ({language, text, isTested: !comment, ...(output && {output})}),
  )

/** A script that a page tells the reader to run. */
export interface GuideStep {
  script: string
  /** The output shown on the page. */
  output?: string
  /** From a comment such as `# exits with 69`. Default: 0. */
  exitCode: number
  isTested: boolean
}

const createStep = (script: string, isTested: boolean, output?: string): GuideStep => ({
  script,
  ...(output && {output}),
  exitCode: Number(/# exits with (\d+)/.exec(script)?.[1] ?? 0),
  isTested,
})

/**
 * Extracts the scripts that a page tells the reader to run. An `sh` block is a script, and a following `text` block is
 * its output. A `console` block has commands after `$ `, each followed by its output.
 */
export const parseSteps = (page: string): GuideStep[] =>
  parseCodeBlocks(page).flatMap(({language, text, isTested, output}) => {
    if (language === 'sh') return [createStep(text, isTested, output)]
    if (language !== 'console') return []
    const commands = text.matchAll(/^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)/gm)
    return [...commands].map(([, script = '', output]) => createStep(script, isTested, output))
  })
