import {commandMarker} from '../lib/text.ts'
import {fillLines, measureWidth} from './width.ts'

/** Matches a word and the spaces before it. Quoted text is one word, but `queue's` starts no quotation. */
const wordPattern = / *(?:\\[^ ]|(?<!\w)'[^']*'|"[^"]*"|[^ ])+/g

/**
 * Wraps long lines between words, since a terminal would break them mid-word. Lines of JSON are unchanged.
 *
 * A suggested command gets a line of its own. It is never wrapped, because pasting it would then run an incomplete command.
 *
 * @param indent the indentation of continuation lines, limited to half of the width
 */
export function foldText(text: string, width = Number.POSITIVE_INFINITY, indent = 0): string {
  if (width === Number.POSITIVE_INFINITY) return text
  const margin = ' '.repeat(Math.min(indent, Math.floor(width / 2)))
  return text
    .split('\n')
    .map((line) => (/^\[?\{"/.test(line) ? line : foldLine(line, width, margin)))
    .join('\n')
}

function foldLine(line: string, width: number, margin: string): string {
  if (!line.includes(commandMarker)) return foldProse(line, width, margin)
  const start = line.indexOf(commandMarker) + commandMarker.length
  const [prose, command] = [line.slice(0, start - 1), line.slice(start)]
  // A marker in a name must not forge a command line. Names are in quotes, except in the indented entries of a plan.
  const mayBeInName = prose.startsWith(' ') || (/(?<!\w)['"]/.test(prose) && /['"]/.test(command))
  return foldProse(prose, width, margin) + (mayBeInName ? ' ' : `\n${margin}  `) + command
}

function foldProse(text: string, width: number, margin: string): string {
  if (measureWidth(text) <= width) return text
  return fillLines(splitPhrases(text, width - margin.length), width, margin.length).join('\n')
}

/** Splits a line into the parts that must stay whole: options with their values, quotations that fit, and words. */
function splitPhrases(line: string, width: number): string[] {
  const phrases: string[] = []
  let previous = ''
  for (const word of line.match(wordPattern) ?? []) {
    if (continuesOption(previous, word)) phrases.push(phrases.pop() + word)
    else if (/^ *-/.test(word) || measureWidth(word) <= width) phrases.push(word)
    else for (const part of word.split(/(?<! )(?= )/)) phrases.push(part)
    previous = word
  }
  return phrases
}

const continuesOption = (previous: string, word: string) =>
  /^ *--?[a-z][a-z-]*$/.test(previous) || (/^ *--.*=/.test(previous) && /^ *--/.test(word))
