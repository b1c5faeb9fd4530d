import {once} from 'node:events'
import {connect, type Socket} from 'node:net'
import type {Tunnel} from '../../client/http/options.ts'
import {LoginRefused, ToolError} from '../../lib/errors.ts'
import type {Context} from '../../output/context.ts'
import type {ProgramRun} from './program.ts'

/** A program that is forwarding ports of the loopback interface. */
export interface Forwarding {
  run: ProgramRun
  /** Returns the local port that leads to the host and port of a URL. */
  getPort(url: URL): number
}

/** A tunnel through `ssh -L` or `kubectl port-forward`. The program starts on first use, and again if it drops. */
export class PortForward implements Tunnel {
  readonly #start: () => Promise<Forwarding>
  #opening: Promise<Forwarding> | undefined
  #forwarding: Forwarding | undefined
  #isClosed = false
  readonly label: string
  readonly protects: Tunnel['protects']

  /** @param start starts ssh or kubectl, and throws ToolError if the ports cannot be forwarded */
  constructor({shutdown}: Context, label: string, protects: Tunnel['protects'], start: () => Promise<Forwarding>) {
    this.label = label
    this.protects = protects
    this.#start = start
    shutdown.addCleanup(() => {
      this.#isClosed = true
    })
  }

  async open(): Promise<Forwarding> {
    if (this.#isClosed) throw new ToolError(`The tunnel through ${this.label} is closed.`, 'unavailable')
    if (this.#forwarding?.run.isRunning) return this.#forwarding
    this.#opening ??= this.#start().then(
      (forwarding) => {
        this.#opening = undefined
        this.#forwarding = forwarding
        return forwarding
      },
      (error) => {
        // A refused login is not repeated, because a bastion may ban the address.
        if (!(error instanceof LoginRefused)) this.#opening = undefined
        throw error
      },
    )
    return this.#opening
  }

  async connect(url: URL): Promise<Socket> {
    const {run, getPort} = await this.open()
    run.resume()
    const socket = connect({host: '127.0.0.1', port: getPort(url), noDelay: true})
    await once(socket, 'connect').catch(async (cause) => {
      await run.stop()
      throw new ToolError(`The tunnel through ${this.label} has dropped.`, 'unavailable', {cause})
    })
    return socket
  }

  async findFailureSince(startMs: number): Promise<string | undefined> {
    return this.#forwarding?.run.findLineSince(startMs)
  }
}
