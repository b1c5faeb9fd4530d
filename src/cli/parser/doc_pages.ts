/** Finds the pages that `rmqctl help` shows. They are read from `docs`, which every package contains. */

import {existsSync, readdirSync, readFileSync} from 'node:fs'
import {basename, join} from 'node:path'
import {helpPages} from './help_groups.ts'
import type {Invocation} from './invocation.ts'

/** The directories of `docs` whose files are help pages. `rmqctl help SECTION` lists the pages in one directory. */
export const docSections: readonly string[] = ['guides', 'reference', 'internals']

/** A Markdown file, or a section of one. The comment `<!-- help: NAME … -->` below its heading gives either more names. */
export interface DocPage {
  /** The directory, such as `guides`. */
  section: string
  /** The name with its directory, such as `guides/kubernetes`. `rmqctl help` always accepts it. */
  fullName: string
  /** The shortest name that `rmqctl help` accepts, such as `kubernetes`; `fullName` if that name is taken. */
  name: string
  /** The absolute path of the Markdown file. */
  file: string
  title: string
  /** The Markdown, beginning with the title. */
  text: string
}

type Program = Pick<Invocation, 'manifest' | 'tool'>

/** Lists the pages in the order of `docSections`, once for each name; none if `docs` was removed, as in some images. */
export function listDocPages({manifest, tool}: Program): DocPage[] {
  const takenNames = new Set([...manifest.commands.keys(), ...tool.subtopics, ...helpPages, ...docSections])
  const docs = join(manifest.config.root, 'docs')
  const pages: DocPage[] = []
  for (const section of docSections) {
    // Getting started is a guide, although it lies beside the index.
    const directories = section === 'guides' ? [docs, join(docs, section)] : [join(docs, section)]
    for (const page of directories.flatMap(listPageFiles).flatMap(readPages)) {
      const fullName = `${section}/${page.name}`
      pages.push({...page, section, fullName, name: takenNames.has(page.name) ? fullName : page.name})
      takenNames.add(page.name)
    }
  }
  return pages
}

function listPageFiles(directory: string): string[] {
  const names = existsSync(directory) ? readdirSync(directory).sort() : []
  return names.filter((name) => name.endsWith('.md') && name !== 'README.md').map((name) => join(directory, name))
}

/** Returns a file under each of its names, and then its named sections. */
function readPages(file: string): Omit<DocPage, 'section' | 'fullName'>[] {
  const whole = readFileSync(file, 'utf8')
  const [, ...sections] = whole.split(/^(?=## )/m)
  return [whole, ...sections].flatMap((text) => {
    const [, title = '', words] = /^#+ (.*)\s+(?:<!-- help: (.*) -->)?/.exec(text) ?? []
    const names = [...(text === whole ? [basename(file, '.md')] : []), ...(words?.split(' ') ?? [])]
    return names.map((name) => ({name, file, title, text}))
  })
}

/** Keeps each page only under its first name. */
export const withoutAliases = (pages: readonly DocPage[]): DocPage[] =>
  pages.filter(({text}, index) => text !== pages[index - 1]?.text)

/** Lists what `rmqctl help` accepts besides commands and topics, for completion and suggestions. */
export const listPageNames = (program: Program): string[] => [
  ...helpPages,
  ...docSections,
  ...listDocPages(program).map(({name}) => name),
]

/** Lists the three pages that mention a word most often. */
export function searchDocPages(pages: readonly DocPage[], word: string): DocPage[] {
  if (!/^\w[\w -]{2,}$/.test(word)) return []
  const pattern = new RegExp(`\\b${word}s?\\b`, 'gi')
  return withoutAliases(pages)
    .map((page) => ({page, matches: [...page.text.matchAll(pattern)]}))
    .filter(({matches}) => matches.length > 0)
    .sort((a, b) => b.matches.length - a.matches.length || a.page.text.length - b.page.text.length)
    .slice(0, 3)
    .map(({page}) => page)
}

/** Returns the "See also" paragraph for other pages of the same name, such as `guides/NAME`, or ''. */
export function formatSeeAlso(pages: readonly DocPage[], name: string): string {
  const hiddenPages = pages.filter((page) => page.name === `${page.section}/${name}`)
  const lines = hiddenPages.map((page) => `See also: rmqctl help ${page.name}`)
  return lines.length === 0 ? '' : `\n\n${lines.join('\n')}`
}
