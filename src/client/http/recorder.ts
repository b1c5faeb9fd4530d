import {describeLogin} from './auth.js'
import type {Endpoint, Request} from './endpoint.js'
import type {Login} from './options.js'
import type {Answer} from './response.js'

/** A request with all that is needed to send it. */
export interface RecordedRequest extends Request {
  endpoint: Endpoint
  login: Login
}

/** A command that sends the same GET more often waits for the effect of a change that was not made. */
const maxRepeats = 3

/**
 * Records what a command would do. GET requests are sent, since the next requests depend on the answers. Changes are not sent;
 * the command is told that they succeeded.
 */
export class Recorder {
  readonly requests: RecordedRequest[] = []
  /** The request that the command would repeat until its answer changes. */
  awaited: RecordedRequest | undefined
  readonly #asked = new Map<string, {times: number; status: number}>()
  #end = () => {}
  /** Resolves when the command would only wait. */
  readonly over = new Promise<void>((resolve) => {
    this.#end = resolve
  })

  /**
   * @param login replaces the login of the endpoint
   * @param ask sends the request
   */
  async record(
    request: Request,
    endpoint: Endpoint,
    login: Login | undefined,
    ask: () => Promise<Answer>,
  ): Promise<Answer> {
    const recorded = {...request, endpoint, login: await endpoint.prepareLogin(login)}
    if (request.method !== 'GET') {
      const altered = await endpoint.findAlteredPath(request, undefined, recorded.login)
      if (altered?.answer) return altered.answer
      if (altered) throw altered.error
      this.requests.push(recorded)
      return this.#done(recorded)
    }
    const url = endpoint.urlOf(request)
    const {times = 0} = this.#asked.get(url) ?? {}
    if (times === 0) this.requests.push(recorded)
    if (times === maxRepeats) {
      this.awaited = recorded
      this.#end()
      return new Promise(() => {})
    }
    const answer = await ask()
    this.#asked.set(url, {times: times + 1, status: answer.status})
    return answer
  }

  /** Closes the connections of a command that was stopped. */
  async close(): Promise<void> {
    await Promise.all(this.requests.map(({endpoint}) => endpoint.close()))
  }

  /** The broker's usual answer: 201 if the command has seen that the object did not exist, else 204. */
  #done({endpoint, login, ...request}: RecordedRequest): Answer {
    const {url} = endpoint
    const object = endpoint.urlOf(request)
    const wasMissing = [...this.#asked].some(([asked, {status}]) => asked.split('?')[0] === object && status === 404)
    const isNew = request.method === 'PUT' && wasMissing
    const none = {contentType: '', text: '', header: () => '', isDirect: true}
    return {url, name: url, identity: describeLogin(login), status: isNew ? 201 : 204, ...none}
  }
}
