import {createInterface} from 'node:readline'
import {Writable} from 'node:stream'
import type {Context} from './context.ts'
import {readTextLines} from './input.ts'
import {foldFor} from './io.ts'
import {raiseSignal} from './termination.ts'

/**
 * Reads a password from stdin: the first line of a pipe, or a line typed at a terminal without echo. The line is
 * trimmed, as by rabbitmqctl.
 *
 * @param prompt always printed at a terminal; for a pipe only if not `isQuiet`, as in rabbitmqctl
 * @returns `undefined` if stdin ends before a line is read
 * @throws NotText (65)
 */
export async function readPassword(context: Context, prompt: string, isQuiet: boolean): Promise<string | undefined> {
  const [password] = (await readSecrets(context, [prompt], isQuiet)) ?? []
  return password
}

/** Reads one secret per prompt, as `readPassword` does. Returns `undefined` if stdin ends before the last one. */
export async function readSecrets(
  context: Context,
  prompts: readonly string[],
  isQuiet: boolean,
): Promise<string[] | undefined> {
  const {stdin} = context.io
  const pipedLines = stdin.isTTY ? undefined : readTextLines(stdin, 'standard input')
  const secrets: string[] = []
  try {
    for (const prompt of prompts) {
      if (pipedLines && !isQuiet) context.io.log(prompt)
      const secret = pipedLines ? (await pipedLines.next()).value?.trim() : await promptForSecret(context, prompt)
      if (secret === undefined) return undefined
      secrets.push(secret)
    }
    return secrets
  } finally {
    await pipedLines?.return(undefined)
  }
}

/** Whether a string is valid Base64, as a password hash is. */
export const isBase64 = (text: string) => /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/.test(text)

/** Prompts at a terminal without echo, on stderr, since stdout is for results. Ctrl-C terminates the process. */
export function promptForSecret({io, shutdown}: Context, prompt: string): Promise<string | undefined> {
  const nullStream = new Writable({write: (_chunk, _encoding, done) => done()})
  // This turns echo off, so it must precede the prompt.
  const reader = createInterface({input: io.root.stdin, output: nullStream, terminal: true})
  // Otherwise echo would stay off after a signal.
  const removeHook = shutdown.addHook(() => reader.close())
  io.notify(prompt)
  return new Promise((resolve) => {
    reader.once('SIGINT', () => raiseSignal('SIGINT'))
    reader.once('line', (line) => {
      resolve(line.trim())
      reader.close()
    })
    reader.once('close', () => {
      removeHook()
      io.notify('\n')
      resolve(undefined)
    })
  })
}

/** Asks a question at a terminal. Anything but `y` or `yes` declines, as do the end of the input and an aborted `signal`. */
export function confirm({io, signal}: Context, question: string): Promise<boolean> {
  const reader = createInterface({input: io.root.stdin, terminal: false, signal})
  const prompt = foldFor(io.root.stderr, io.redactor.text(`${question} [y/N]`))
  io.notify(`${prompt} `)
  return new Promise((resolve) => {
    reader.once('line', (line) => {
      resolve(/^y(es)?$/i.test(line.trim()))
      reader.close()
    })
    reader.once('close', () => resolve(false))
  })
}
