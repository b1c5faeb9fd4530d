import {type Credentials, describeCredentials} from './auth.js'
import type {Endpoint, HttpRequest} from './endpoint.js'
import type {HttpResponse} from './response.js'

/** A request with the endpoint and credentials needed to send it. */
export interface RecordedRequest extends HttpRequest {
  endpoint: Endpoint
  credentials: Credentials
}

/**
 * A command that sends the same GET more often than this is polling for the effect of a change that was only recorded.
 */
const maxPolls = 3

/**
 * Records the requests that a command would send. GET requests are also sent, because later requests depend on their
 * responses. Changes are not sent, and receive a simulated success response.
 */
export class Recorder {
  readonly requests: RecordedRequest[] = []
  /** The request that the command would poll until its response changes. */
  polledRequest: RecordedRequest | undefined
  readonly #sentGets = new Map<string, {count: number; status: number}>()
  #resolvePolling = () => {}
  /** Resolves when the command starts polling, at which point the recording is complete. */
  readonly pollingDetected = new Promise<void>((resolve) => {
    this.#resolvePolling = resolve
  })

  /**
   * Records a request and returns its real or simulated response. A repeated GET is recorded once. If it exceeds
   * `maxPolls`, the returned promise never settles.
   *
   * @param credentials overrides the endpoint's credentials
   * @param send sends the request; called only for GET
   */
  async record(
    request: HttpRequest,
    endpoint: Endpoint,
    credentials: Credentials | undefined,
    send: () => Promise<HttpResponse>,
  ): Promise<HttpResponse> {
    const recorded = {...request, endpoint, credentials: await endpoint.resolveCredentials(credentials)}
    if (request.method !== 'GET') {
      const probeFailure = await endpoint.probePath(request, undefined, recorded.credentials)
      if (probeFailure?.response) return probeFailure.response
      if (probeFailure) throw probeFailure.error
      this.requests.push(recorded)
      return this.#simulateResponse(recorded)
    }
    // Reading a resource again in another format is not polling.
    if (request.headers?.accept) return send()
    const url = endpoint.buildUrl(request)
    const {count = 0} = this.#sentGets.get(url) ?? {}
    if (count === 0) this.requests.push(recorded)
    if (count === maxPolls) {
      this.polledRequest = recorded
      this.#resolvePolling()
      return new Promise(() => {})
    }
    const response = await send()
    this.#sentGets.set(url, {count: count + 1, status: response.status})
    return response
  }

  /** Closes the connections of the recorded requests, which a suspended command cannot do itself. */
  async close(): Promise<void> {
    await Promise.all(this.requests.map(({endpoint}) => endpoint.close()))
  }

  /** Imitates the broker: 201 for a PUT if the command has seen that the object does not exist, otherwise 204. */
  #simulateResponse({endpoint, credentials, ...request}: RecordedRequest): HttpResponse {
    const {url} = endpoint
    const objectUrl = endpoint.buildUrl(request)
    const wasMissing = [...this.#sentGets].some(
      ([requestedUrl, {status}]) => requestedUrl.split('?')[0] === objectUrl && status === 404,
    )
    const isNew = request.method === 'PUT' && wasMissing
    const emptyFields = {contentType: '', text: '', header: () => '', isDirect: true}
    return {url, label: url, identity: describeCredentials(credentials), status: isNew ? 201 : 204, ...emptyFields}
  }
}
