import {fstatSync} from 'node:fs'
import type {Readable} from 'node:stream'
import type {Activity} from './progress.js'
import {Redactor} from './redactor.js'
import {fold, forTerminal, styledForTerminal} from './terminal.js'

/** A stream of the process, or an object that collects the text. */
export interface Output {
  readonly isTTY: boolean
  /** Whether to print without colours, even with FORCE_COLOR. */
  readonly isPlain?: boolean
  /** Whether what is written stays in memory, so that it is lost if the process ends. */
  readonly isBuffered?: boolean
  /** The width of a terminal. Some terminals do not know it. */
  readonly columns?: number | undefined
  write(text: string | Uint8Array): unknown
}

export interface Streams {
  stdin: Readable & {isTTY?: boolean}
  stdout: Output
  stderr: Output
  /** Missing for the streams of the process. */
  redactor?: Redactor
}

let streams: () => Streams = () => process

/** Redirects the streams of all commands from now on. The function is called for each access. */
export const redirect = (other: () => Streams | undefined): void => {
  streams = () => other() ?? process
}

export const stdin = () => streams().stdin
export const stdout = () => streams().stdout
export const stderr = () => streams().stderr

let topRedactor = new Redactor()

/** The secrets of the running command. Each line of a batch and each profile has its own. */
export const redactor = (): Redactor => streams().redactor ?? topRedactor

/**
 * Writes text that may contain control characters: on a terminal they are escaped, in a pipe they are not. All modules
 * must use this function or `print`.
 */
export const write = (stream: Output, text: string) => writeRedacted(stream, redactor().text(text))

/** The same for text that was redacted already, such as the output of a nested command. */
export const writeRedacted = (stream: Output, text: string) => send(stream, stream.isTTY ? forTerminal(text) : text)

/** Set while the last line of the terminal may say how far some work is. */
let progress: typeof import('./progress.js') | undefined

function send(stream: Output, text: string | Uint8Array): void {
  if (text.length === 0) return
  if (stream === process.stdout || stream === process.stderr) progress?.makeRoom(stream.isTTY, text)
  stream.write(text)
}

/** Writes formatted text to stdout. On a terminal it may contain our own colours. */
export const print = (text: string): void => printRedacted(redactor().text(text))

/** The same for serialized output, whose values were redacted before. */
export function printRedacted(text: string): void {
  writeAnnounced()
  send(stdout(), stdout().isTTY ? styledForTerminal(text) : text)
}

/** Writes bytes to stdout as they are; on a terminal as text that it shows and does not obey. */
export function writeBytes(bytes: Buffer): void {
  writeAnnounced()
  if (stdout().isTTY) writeRedacted(stdout(), bytes.toString())
  else send(stdout(), bytes)
}

/** Writes one line of our own to stdout, such as a banner. */
export function printLine(line: string): void {
  writeAnnounced()
  write(stdout(), `${line}\n`)
}

/** Resolves when all output of the process has been written, or has failed and `guardOutput` knows. */
export async function flush(): Promise<void> {
  const {stdout, stderr} = process
  await Promise.all([stdout, stderr].map((stream) => new Promise((resolve) => stream.write('', resolve))))
  await new Promise((resolve) => setImmediate(resolve))
}

/** Lines that wait for the next output on their stream. */
const announced = new Map<Output, string>()

/** Writes a line before the next output, unless `takeBack` is called first. */
export const announce = (line: string) => void announced.set(stdout(), line)
export const takeBack = () => void announced.delete(stdout())

/** Writes the waiting line, even if nothing follows it. */
export function writeAnnounced(): void {
  const line = announced.get(stdout())
  if (line === undefined) return
  takeBack()
  printLine(line)
}

/**
 * Writes an error to stderr.
 *
 * @param usage the usage text to add, which may have bold headings
 */
export function complain(message: string, usage = ''): void {
  const text = redactor().text(message)
  const stream = stderr()
  writeAnnounced()
  const folded = isForPeople(stream) ? fold(text, stream.columns || undefined) : text
  send(stream, stream.isTTY ? `${forTerminal(folded)}${styledForTerminal(usage)}\n` : `${text}${usage}\n`)
}

/** Writes to the stderr of the process even if the output of commands is collected, so that people see it at once. */
export const tell = (text: string) => write(process.stderr, text)

let hasOriginalName = false
let hasProgress = false

/** Sets whether the program runs under the name of an original tool. Called again for each command line. */
export const speakAs = ({isOriginal}: {isOriginal: boolean}, isQuiet: boolean): void => {
  topRedactor = new Redactor()
  hasOriginalName = isOriginal
  hasProgress = !isOriginal && !isQuiet && canDraw(process.stderr)
}

/** Does some work. If it takes long, the last line of the terminal says so: to people, but not if they asked for quiet. */
export async function withProgress<T>(activity: Activity, work: () => Promise<T>): Promise<T> {
  if (!hasProgress) return work()
  progress ??= await import('./progress.js')
  const secrets = redactor()
  return progress.follow({...activity, describe: () => secrets.text(activity.describe())}, work)
}

/** Leaves the terminal to somebody who draws on all of it. */
export const endProgress = (): void => {
  hasProgress = false
}

/** Whether text can be written again in place. Editors and simple consoles set TERM=dumb. */
export const canDraw = (stream: Pick<Output, 'isTTY'>): boolean => stream.isTTY && process.env.TERM !== 'dumb'

/** Waits until the system has taken all that was printed; for ever if it takes no more, since the program then ends. */
export const outputWritten = () =>
  new Promise<void>((resolve) => {
    process.stdout.write('', (error) => {
      if (!error) resolve()
    })
  })

/** Whether the output goes to another program, which may end before it has read all of it. */
export function isPiped(): boolean {
  const output = fstatSync(1)
  return output.isFIFO() || output.isSocket()
}

/** Whether a person reads the stream who has called rmqctl by its own name. Then it may say more than the original. */
export const isForPeople = (stream: Output): boolean => stream.isTTY && !hasOriginalName

/** Whether errors must have the words of the original. */
export const speaksAsOriginal = (): boolean => hasOriginalName

/**
 * Writes a warning or a note to stderr. Scripts that use the name of an original tool get none, because many of them
 * treat any text on stderr as an error or as part of the result.
 */
export const remark = (text: string): void => {
  if (!hasOriginalName || stderr().isTTY) complain(text)
}

/** Follows the usual rules for NO_COLOR and FORCE_COLOR. */
export function showsColor(stream: Output): boolean {
  const {NO_COLOR, FORCE_COLOR} = process.env
  if (NO_COLOR || stream.isPlain) return false
  if (FORCE_COLOR !== undefined) return FORCE_COLOR !== '0' && FORCE_COLOR !== 'false'
  return canDraw(stream)
}

/** Whether the terminal cannot show other characters, as its locale says. */
export function isAscii(): boolean {
  const {LC_ALL, LC_CTYPE, LANG} = process.env
  return process.platform !== 'win32' && !/utf-?8/i.test(LC_ALL || LC_CTYPE || LANG || '')
}

/** Makes a heading bold if the stream shows colours. */
export const bold = (stream: Output) => (heading: string) =>
  showsColor(stream) ? `\u001b[1m${heading}\u001b[0m` : heading
