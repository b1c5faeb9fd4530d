import {ToolError} from '../../../lib/errors.js'
import {toClause} from '../../../lib/text.js'
import {readTextFileSync} from '../../../output/input.js'
import {readStdinText} from '../../../output/input_streams.js'
import type {Io} from '../../../output/io.js'
import {type BatchContext, type BatchJob, prepareJob} from './jobs.js'
import {type InvalidLine, splitLines} from './lines.js'

/** Reads the text of a batch from a file, or from stdin for `-`. @throws ToolError (65) */
export async function readBatch(io: Io, file: string): Promise<string> {
  if (file === '-') return readStdinText(io)
  try {
    return readTextFileSync(file)
  } catch (error) {
    throw new ToolError(`The file ${file} cannot be read (${(error as NodeJS.ErrnoException).code}).`, 'dataError')
  }
}

/** Checks all commands of a batch. @throws ToolError (64) that names each invalid line */
export async function prepareJobs(text: string, batch: BatchContext): Promise<BatchJob[]> {
  const {lines, invalid} = splitLines(text)
  const jobs: BatchJob[] = []
  for (const line of lines) {
    try {
      jobs.push(await prepareJob(line, batch))
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      invalid.push({number: line.number, message: error.message})
    }
  }
  if (invalid.length === 0) return jobs
  throw new ToolError(`nothing was run: ${formatInvalidLines(invalid)}`, 'usage')
}

function formatInvalidLines(invalid: readonly InvalidLine[]): string {
  const sorted = invalid.toSorted((a, b) => a.number - b.number)
  const toOneLine = (text: string) => text.trim().replace(/\s*\n\s*/g, ' ')
  const messages = sorted.slice(0, 20).map(({number, message}) => `line ${number}: ${toClause(toOneLine(message))}`)
  if (sorted.length > messages.length) messages.push(`and ${sorted.length - messages.length} more lines`)
  return `${messages.join('; ')}.`
}
