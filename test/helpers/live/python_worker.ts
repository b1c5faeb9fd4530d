import {type ChildProcessWithoutNullStreams, spawn, spawnSync} from 'node:child_process'
import {once} from 'node:events'
import {createInterface} from 'node:readline'
import {fileURLToPath} from 'node:url'

import {expect, onTestFinished} from 'vitest'

/** Other Python installations do not see Debian's packages. */
export const python = '/usr/bin/python3'
const script = fileURLToPath(new URL('../../data/clients/worker.py', import.meta.url))

export const pythonLibraries = ['pika', 'kombu']

export function assertInstalled(library: string): void {
  if (spawnSync(python, ['-c', `import ${library}`]).status !== 0)
    throw new Error(`${python} cannot import ${library}: run \`npm run test:setup\`.`)
}

/** Like `Worker`, in Python. Its queue is named after its client library. */
export class PythonWorker {
  readonly confirmed: string[] = []
  readonly done: string[] = []
  reconnects = 0
  #child: ChildProcessWithoutNullStreams | undefined
  readonly #port: number
  readonly #vhost: string
  readonly queue: string

  constructor(port: number, vhost: string, queue: string) {
    this.#port = port
    this.#vhost = vhost
    this.queue = queue
  }

  async start() {
    assertInstalled(this.queue)
    const url = `amqp://worker:s3cret@127.0.0.1:${this.#port}/${encodeURIComponent(this.#vhost)}`
    const child = spawn(python, ['-u', script, this.queue, url])
    this.#child = child
    onTestFinished(() => void child.kill())
    child.stderr.resume()
    createInterface(child.stdout).on('line', (line) => {
      const [event, id = ''] = line.split(' ')
      if (event === 'confirmed' || event === 'done') this[event].push(id)
      else this.reconnects++
    })
    await expect.poll(() => this.confirmed).not.toEqual([])
  }

  async stop() {
    if (!this.#child) return
    this.#child.stdin.end()
    await once(this.#child, 'close')
  }
}
