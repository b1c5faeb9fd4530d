import type {Dispatcher} from 'undici'
import type {Deadline} from './deadline.js'

/** An answer as it was received. */
export interface Received {
  status: number
  /** Takes a name in lower case. Returns '' if the header is missing. */
  header: (name: string) => string
  /** Compressed, if `content-encoding` says so. */
  bytes: Buffer
  /** Whether the headers are those of the broker, not of a gateway. */
  isDirect: boolean
}

/** Callbacks while a request is in flight. */
export interface Progress {
  /** The request is about to be written. */
  sent: () => void
  /** The headers of the answer have arrived. */
  answered: () => void
}

/** Sends one request and collects its answer. Fails with an error of undici or Node.js. */
export async function roundTrip(
  server: Dispatcher,
  request: Dispatcher.DispatchOptions,
  {sent, answered}: Progress,
  deadline: Deadline,
): Promise<Received> {
  const received = await new Promise<Received>((resolve, reject) => {
    const parts: Buffer[] = []
    let answer = {} as Omit<Received, 'bytes'>
    const late = new Error('The time of the request is over.')
    // Without a connection there is nothing to abort yet.
    deadline.onEnd = () => reject(late)
    server.dispatch(request, {
      onRequestStart: (controller) => {
        if (deadline.isOver) return controller.abort(late)
        deadline.onEnd = () => controller.abort(late)
        sent()
      },
      onResponseStart: (controller, status, headers) => {
        if (status < 200) return
        const header = (name: string) => `${headers[name] ?? ''}`
        // RabbitMQ's web server writes `date`; gateways write a `Date` of their own.
        const isDirect =
          header('server') === 'Cowboy' && (controller.rawHeaders as Buffer[]).some((text) => `${text}` === 'date')
        answer = {status, header, isDirect}
        answered()
      },
      onResponseData: (_, part) => void parts.push(part),
      onResponseEnd: () =>
        resolve({...answer, bytes: parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts)}),
      onResponseError: (_, error) => reject(error),
    })
  })
  // undici frees the connection one turn of the event loop later. A request before that would open another one.
  await new Promise((resolve) => setImmediate(resolve))
  return received
}
