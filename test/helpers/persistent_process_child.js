// Runs commands of the built program in one process, which persistent_process.ts starts. Each IPC message is one
// command line.
import {writeFileSync} from 'node:fs'
import {Readable, Writable} from 'node:stream'
import {pathToFileURL} from 'node:url'

const {loadBuildConfig, main} = await import(pathToFileURL(process.argv[2]).href)
const config = await loadBuildConfig()

/** Unlike `process.stdout`, the stream is new for each command, and does not reveal that it is a file. */
const createOutput = (descriptor) =>
  new Writable({
    write(chunk, _encoding, onWritten) {
      writeFileSync(descriptor, chunk)
      onWritten()
    },
  })

process.on('message', async ({program, args, env, stdin, cwd}) => {
  process.chdir(cwd)
  const runtime = {
    stdin: Readable.from(stdin ? [Buffer.from(stdin, 'base64')] : []),
    stdout: createOutput(1),
    stderr: createOutput(2),
    env,
  }
  process.send(await main(args, {program, config, runtime}))
})
process.on('disconnect', () => process.exit())
process.send('ready')
