import {measureWidth} from './width.js'

/**
 * Matches a word and the spaces before it. Quoted text is part of one word, as in a shell. The apostrophe in a word
 * such as `queue's` does not start a quotation.
 */
const wordPattern = / *(?:\\[^ ]|(?<!\w)'[^']*'|"[^"]*"|[^ ])+/g

/**
 * The commands and topics of rmqctl that have no underscore. Line wrapping uses them to tell a command (`rmqctl doctor`)
 * from prose (`rmqctl needs`). A test compares them with the manifest, which this layer cannot import.
 */
export const plainCommands =
  'api|apply|autocomplete|await|batch|completion|config|decode|diagnostics|diff|doctor|dump|encode|environment|eval|exec|help|login|logout|migrate|ping|plan|plugins|queues|report|reset|shutdown|status|stop|streams|top|upgrade|validate|version|wait|whoami'

const commandName = `(?:[a-z]+_\\w+|${plainCommands})\\b`

/** The patterns for the start of a suggested command. They are tested against its first two words. */
const commandStarts = [
  new RegExp(`^\\(?(?:rmqctl|rabbitmqctl) (?:-|${commandName})`),
  new RegExp(`^\\(?${commandName} -`),
  /^\(?(?:rabbitmq-[a-z]+ |export [A-Z'"])/,
]

/** Matches the text after the word `run` if it is a command, as in `run doctor` but not in `run the command again`. */
const commandAfterRun = new RegExp(`^(?:${commandName}|(?:rabbitmqctl|chmod|docker|kubectl|sudo)\\b)`)

/**
 * The patterns that detect where a shell command in a message ends and prose resumes. Each is tested against three
 * consecutive words, and matches if the first is the last word of the command, as in `doctor to check`.
 */
const commandEnds = [
  /^[^-].* (?:again|and|diagnoses|on|or|then|to|unless|which) [a-z]\S*$/,
  /[.?] [A-Z][a-z]* [a-z][a-z,]*$/,
  / \([a-z]+ [a-z]+$/,
]

/**
 * Wraps long lines between words, since a terminal would break them mid-word. Lines of JSON are unchanged.
 *
 * A shell command in the text is never wrapped, because pasting it would then run an incomplete command. A command that
 * is wider than the terminal gets a line of its own.
 *
 * @param indent the indentation of continuation lines, limited to half of the width
 */
export function foldText(text: string, width = Number.POSITIVE_INFINITY, indent = 0): string {
  if (width === Number.POSITIVE_INFINITY) return text
  const margin = ' '.repeat(Math.min(indent, Math.floor(width / 2)))
  const isUnchanged = (line: string) => /^\[?\{"/.test(line) || measureWidth(line) <= width
  return text
    .split('\n')
    .flatMap((line) => (isUnchanged(line) ? line : foldLine(line, width, margin)))
    .join('\n')
}

function foldLine(text: string, width: number, margin: string): string[] {
  const lines: string[] = []
  let line = ''
  for (const phrase of splitPhrases(text, width - margin.length)) {
    if (line === '' || measureWidth(line + phrase) <= width) line += phrase
    else {
      lines.push(line)
      line = margin + phrase.trimStart()
    }
  }
  return [...lines, line]
}

/** Splits a line into the parts that must stay whole: commands, options with their values, and words. */
function splitPhrases(line: string, width: number): string[] {
  const spacedWords = line.match(wordPattern) ?? []
  const words = spacedWords.map((word) => word.trimStart())
  const phrases: string[] = []
  for (let start = 0, end = 0; start < words.length; start = end) {
    end = startsCommand(words, start) ? findCommandEnd(words, start) : findOptionsEnd(words, start)
    const phrase = spacedWords.slice(start, end).join('')
    const isLongQuotation = end === start + 1 && !/^ *(-|'rmqctl )/.test(phrase) && measureWidth(phrase) > width
    for (const part of isLongQuotation ? phrase.split(/(?<! )(?= )/) : [phrase]) phrases.push(part)
  }
  return phrases
}

function startsCommand(words: readonly string[], index: number): boolean {
  // A command in quotes is one word, unless it has quoted arguments. A quote in a name can hide the start of a command.
  if (/^'rmqctl .* '| (?:run:?|rmqctl) /.test(words[index] ?? '')) return true
  const text = words.slice(index, index + 2).join(' ')
  const followsRun = /^run:?$/i.test(words[index - 1] ?? '')
  return commandStarts.some((pattern) => pattern.test(text)) || (followsRun && commandAfterRun.test(text))
}

/**
 * Returns the index after the last word of a shell command that a message suggests. If its end cannot be recognised, the
 * command extends to the end of the line.
 */
function findCommandEnd(words: readonly string[], start: number): number {
  for (let end = start + 1; end + 1 < words.length; end++) {
    const text = words.slice(end - 1, end + 2).join(' ')
    if (!/['"]/.test(words[end + 1] ?? '') && commandEnds.some((pattern) => pattern.test(text))) return end
  }
  return words.length
}

/** Returns the index after a word or, if the word is an option, after the values and options that follow it. */
function findOptionsEnd(words: readonly string[], start: number): number {
  const isJoined = (word = '', next = '') => /^--?[a-z][a-z-]*$/.test(word) || (/^--.*=/.test(word) && /^--/.test(next))
  let end = start + 1
  while (end < words.length && isJoined(words[end - 1], words[end])) end++
  return end
}
