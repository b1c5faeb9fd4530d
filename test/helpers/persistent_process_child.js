// Runs commands of the built program in one process, which persistent_process.ts starts. Each IPC message is one
// command line.
import {Readable, Writable} from 'node:stream'
import {pathToFileURL} from 'node:url'

const {loadBuildConfig, main} = await import(pathToFileURL(process.argv[2]).href)
const config = await loadBuildConfig()

/** Collects what is written to it. */
class MemoryStream extends Writable {
  #chunks = []

  _write(chunk, _encoding, onWritten) {
    this.#chunks.push(Buffer.from(chunk))
    onWritten()
  }

  get text() {
    return Buffer.concat(this.#chunks).toString()
  }
}

process.on('message', async ({program, args, env, stdin}) => {
  const runtime = {
    stdin: Readable.from(stdin ? [Buffer.from(stdin, 'base64')] : []),
    stdout: new MemoryStream(),
    stderr: new MemoryStream(),
    env,
  }
  const exitCode = await main(args, {program, config, runtime})
  process.send({exitCode, stdout: runtime.stdout.text, stderr: runtime.stderr.text})
})
process.on('disconnect', () => process.exit())
process.send('ready')
