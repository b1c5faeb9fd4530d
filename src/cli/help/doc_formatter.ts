/** Lays out a Markdown page as plain text. Import it only to show a page, since it loads marked. */

import {dirname, resolve} from 'node:path'
import {lexer, type MarkedToken, type Token, type Tokens} from 'marked'
import {bold, type Output} from '../../output/io.ts'
import {alignColumns} from '../../output/layout.ts'
import {measureWidth, wrapText} from '../../output/width.ts'
import type {DocPage} from '../parser/doc_pages.ts'

/** Unlike other help, a page is wrapped in a pipe too, because it usually goes to a pager. */
const pipeWidth = 80
const maxWidth = 120
/** If no cell after the first column is longer, a row that is printed as a block shares a line: `A: yes; B: no`. */
const maxMatrixCellLength = 12

const indent = (lines: string[], margin = '  ') => lines.map((line) => line && margin + line)
const wrap = (text: string, width: number, indent = 0) => wrapText(text, width, {indent, keepsWords: true})
const joinBlocks = (blocks: string[][]) => blocks.flatMap((lines) => (lines.length > 0 ? ['', ...lines] : [])).slice(1)

/** Returns the name by which GitHub links to a heading. */
const toAnchor = (heading: string) =>
  heading
    .toLowerCase()
    .replaceAll(/^#+ |[^\w -]/g, '')
    .replaceAll(' ', '-')

/** Formats one page of the manual. Widths are in columns. @see https://marked.js.org/using_pro#lexer */
export class DocFormatter {
  readonly #page: DocPage
  readonly #pages: readonly DocPage[]
  readonly #stream: Output

  /** @param pages all help pages; a link to one of them is shown as `rmqctl help NAME` */
  constructor(page: DocPage, pages: readonly DocPage[], stream: Output) {
    this.#page = page
    this.#pages = pages
    this.#stream = stream
  }

  /** Returns the page without a trailing newline. Code blocks are not wrapped, so that they can be copied. */
  format(): string {
    const width = Math.min((this.#stream.isTTY && this.#stream.columns) || pipeWidth, maxWidth)
    return this.#formatBlocks(lexer(this.#page.text), width).join('\n')
  }

  #formatBlocks(tokens: Token[], width: number): string[] {
    return joinBlocks(tokens.map((token) => this.#formatBlock(token as MarkedToken, width)))
  }

  #formatBlock(token: MarkedToken, width: number): string[] {
    switch (token.type) {
      case 'heading':
        return this.#formatHeading(token, width)
      case 'paragraph':
      case 'text':
        return wrap(this.#formatInline([token]), width)
      case 'code':
        // A pasted here-document would not end at an indented delimiter.
        return indent(token.text.split('\n'), /<< ?['"]?[A-Z]/.test(token.text) ? '' : '  ')
      case 'blockquote':
        return indent(this.#formatBlocks(token.tokens, width - 2))
      case 'list':
        return this.#formatList(token, width)
      case 'table':
        return this.#formatTable(token, width)
      default:
        return []
    }
  }

  /** The underline is for pagers that get no bold text. */
  #formatHeading({tokens, depth}: Tokens.Heading, width: number): string[] {
    const text = this.#formatInline(tokens)
    const underline = (depth === 1 ? '=' : '-').repeat(Math.min(measureWidth(text), width))
    return [...wrap(text, width).map(bold(this.#stream)), underline]
  }

  #formatList({items, ordered, start}: Tokens.List, width: number): string[] {
    return items.flatMap(({tokens}, index) => {
      const marker = ordered ? `${Number(start) + index}. ` : '- '
      const [first = '', ...rest] = this.#formatBlocks(tokens, width - marker.length)
      return [marker + first, ...indent(rest, ' '.repeat(marker.length))]
    })
  }

  /** A wide table wraps its last column. If that gets less than half of the width, each row becomes a block instead. */
  #formatTable(table: Tokens.Table, width: number): string[] {
    const grid = [table.header, ...table.rows].map((cells) => cells.map(({tokens}) => this.#formatCell(tokens)))
    const starts = alignColumns(grid.map((cells) => cells.with(-1, '')))
    const margin = measureWidth(starts[0] ?? '')
    const lines = alignColumns(grid).map((line) => line.trimEnd())
    if (margin <= width / 2 || lines.every((line) => measureWidth(line) <= width)) {
      const [header = [], ...rows] = lines.map((line) => wrap(line, width, margin))
      return [...header.map(bold(this.#stream)), ...rows.flat()]
    }
    const [labels = [], ...rows] = grid
    const isMatrix = rows.every((cells) => cells.slice(1).every((cell) => cell.length <= maxMatrixCellLength))
    const formatRow = (cells: string[]) => {
      const fields = cells.map((cell, column) => (cell && labels[column] ? `${labels[column]}: ${cell}` : cell))
      const [first = '', ...rest] = fields.filter(Boolean)
      const details = isMatrix ? [rest.join('; ')] : rest
      return [
        ...wrap(first, width, 4).map(bold(this.#stream)),
        ...indent(details.flatMap((field) => wrap(field, width - 2, 2))),
      ]
    }
    return joinBlocks(rows.map(formatRow))
  }

  #formatCell(tokens: Token[]): string {
    return this.#formatInline(tokens).replace(/^`([^`]*)`$/, '$1')
  }

  #formatInline(tokens: Token[]): string {
    const parts = (tokens as MarkedToken[]).map((token) => {
      if (token.type === 'codespan') return `\`${token.text}\``
      if (token.type === 'link') return this.#formatLink(this.#formatInline(token.tokens), token.href)
      if (token.type === 'image' || token.raw.startsWith('<!--')) return ''
      if ('tokens' in token && token.tokens) return this.#formatInline(token.tokens)
      return 'text' in token ? token.text : ' '
    })
    return parts.join('').replaceAll(/\s*\n\s*/g, ' ')
  }

  #formatLink(text: string, href: string): string {
    if (URL.canParse(href)) return href.endsWith(text) ? text : `${text} (${href})`
    const [path = '', anchor = ''] = href.split('#')
    const file = path ? resolve(dirname(this.#page.file), path) : this.#page.file
    const pages = this.#pages.filter((each) => each.file === file)
    const section = pages.find(({title}) => toAnchor(title) === anchor)
    const page = section ?? pages[0]
    const isShown = !path && this.#page.text.match(/^#+ .*/gm)?.some((heading) => toAnchor(heading) === anchor)
    const hasHeading = anchor && anchor !== toAnchor(text) && (isShown || !section)
    const places = [
      ...(hasHeading ? [`"${anchor.replaceAll('-', ' ')}"`] : []),
      ...(isShown ? [] : [page ? `rmqctl help ${page.name}` : file]),
    ]
    return places.length === 0 ? text : `${text} (see ${places.join(' in ')})`
  }
}
