import type {Request} from './endpoint.js'

/** Counts the changes that a command makes, to report them if it is interrupted. */
export class Changes {
  done = 0
  /** How many there will be, if the command knows. */
  expected: number | undefined
  readonly underWay = new Set<Request>()
  /** Called before the first change. */
  onFirst = async () => {}
  #first: Promise<void> | undefined

  /** Whether the broker may have changed something already. */
  get haveBegun(): boolean {
    return this.done > 0 || this.underWay.size > 0
  }

  /** Sends a request, and counts it if it changes something. */
  async track<T>(request: Request, send: () => Promise<T>): Promise<T> {
    if (request.method === 'GET') return send()
    this.#first ??= this.onFirst()
    await this.#first
    this.underWay.add(request)
    try {
      const answer = await send()
      this.done++
      return answer
    } finally {
      this.underWay.delete(request)
    }
  }
}
