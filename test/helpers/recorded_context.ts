import {PassThrough, Readable} from 'node:stream'
import {createContext} from '../../src/output/context.ts'

/** Creates a context whose stdout and stderr are recorded together. */
export function createRecordedContext({stdin = '', isTTY = false, env = {}} = {}) {
  const output = Object.assign(new PassThrough({encoding: 'utf8'}), {isTTY})
  const input = Object.assign(Readable.from([Buffer.from(stdin)]), {isTTY})
  const context = createContext({runtime: {stdin: input, stdout: output, stderr: output, env}})
  return {context, readOutput: (): string => output.read() ?? ''}
}
