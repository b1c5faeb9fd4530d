// Runs commands of the built program in one process, which persistent_process.ts starts. Each IPC message is one
// command line.
import {Readable} from 'node:stream'
import {pathToFileURL} from 'node:url'

const {main} = await import(pathToFileURL(process.argv[2]).href)

/** Collects what is written to a stream instead of printing it. */
function kept(stream) {
  const chunks = []
  stream.write = (chunk, ...rest) => {
    chunks.push(Buffer.from(chunk))
    rest.find((each) => typeof each === 'function')?.()
    return true
  }
  return () => Buffer.concat(chunks).toString()
}

process.on('message', async ({program, args, env, stdin}) => {
  const [stdout, stderr] = [kept(process.stdout), kept(process.stderr)]
  // stdin cannot be read twice, so each command line gets a new one.
  Object.defineProperty(process, 'stdin', {
    value: Readable.from(stdin ? [Buffer.from(stdin, 'base64')] : []),
    configurable: true,
  })
  process.env = env
  const exitCode = await main(args, {program})
  process.send({exitCode, stdout: stdout(), stderr: stderr()})
})
process.on('disconnect', () => process.exit())
process.send('ready')
