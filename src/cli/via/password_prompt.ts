import type {Io} from '../../output/io.ts'

/** The lines with which rabbitmqctl asks for a password that is not among its arguments (3.10.8 to 4.3.6). */
const promptPattern = /^(Password|Hashed and salted password): \r?\n$/

/** Copies rabbitmqctl's stdout without the prompt, which appears only because rmqctl moved the password to stdin. */
export async function printWithoutPrompt(io: Io, chunks: AsyncIterable<Buffer>): Promise<void> {
  let pending = Buffer.alloc(0)
  for await (const chunk of chunks) {
    pending = Buffer.concat([pending, chunk])
    while (pending.includes('\n')) {
      const line = pending.subarray(0, pending.indexOf('\n') + 1)
      pending = pending.subarray(line.length)
      if (!promptPattern.test(line.toString())) io.printBytes(line)
    }
  }
  io.printBytes(pending)
}
