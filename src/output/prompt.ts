import {createInterface} from 'node:readline'
import {Writable} from 'node:stream'
import {readTextLines} from './input_streams.js'
import {whenInterrupted} from './signals.js'
import {printLine, stdin, tell} from './streams.js'

/**
 * Reads a password from stdin: the first line of a pipe, trimmed as the original trims it, or a line typed at a terminal,
 * which does not show it.
 *
 * @param prompt is always printed at a terminal; for a pipe, as in the original, only if not `isQuiet`
 * @returns undefined if stdin ends before a line
 * @throws NotText (65)
 */
export async function readPassword(prompt: string, isQuiet: boolean): Promise<string | undefined> {
  const [password] = (await readSecrets([prompt], isQuiet)) ?? []
  return password
}

/** Reads one secret after the other, each as `readPassword` does. @returns undefined if stdin ends before the last */
export async function readSecrets(prompts: readonly string[], isQuiet: boolean): Promise<string[] | undefined> {
  const input = stdin()
  const pipe = input.isTTY ? undefined : readTextLines(input, 'standard input')
  const secrets: string[] = []
  try {
    for (const prompt of prompts) {
      if (pipe && !isQuiet) printLine(prompt)
      const secret = pipe ? (await pipe.next()).value?.trim() : await askUnseen(prompt)
      if (secret === undefined) return undefined
      secrets.push(secret)
    }
    return secrets
  } finally {
    await pipe?.return(undefined)
  }
}

/** Whether a text is Base64, as the hash of a password is. */
export const isBase64 = (text: string) => /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/.test(text)

/** Asks at a terminal without showing the answer. The prompt goes to stderr, since stdout is for results. Ctrl-C ends the program. */
export function askUnseen(prompt: string): Promise<string | undefined> {
  const nowhere = new Writable({write: (_chunk, _encoding, done) => done()})
  // From here on the terminal does not show what is typed, so the prompt must follow.
  const line = createInterface({input: process.stdin, output: nowhere, terminal: true})
  // Otherwise the terminal would not show what is typed after an interruption.
  const stopWatching = whenInterrupted(() => line.close())
  tell(prompt)
  return new Promise((resolve) => {
    line.once('SIGINT', () => process.kill(process.pid, 'SIGINT'))
    line.once('line', (answer) => {
      resolve(answer.trim())
      line.close()
    })
    line.once('close', () => {
      stopWatching()
      tell('\n')
      resolve(undefined)
    })
  })
}
