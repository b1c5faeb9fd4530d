import type {Dispatcher} from 'undici'
import type {Deadline} from './deadline.ts'
import type {HttpResponse} from './response.ts'

/** A response before its body is decompressed and decoded. */
export interface RawResponse extends Pick<HttpResponse, 'status' | 'header' | 'isDirect'> {
  bytes: Buffer
}

export interface RequestCallbacks {
  /** Called just before the request is written. */
  onSend: () => void
  onHeaders: () => void
}

/**
 * Sends one request and buffers the whole response, whatever its status.
 *
 * @throws the untranslated error of undici or Node.js, or a plain Error if the deadline expires
 */
export async function roundTrip(
  dispatcher: Dispatcher,
  request: Dispatcher.DispatchOptions,
  {onSend, onHeaders}: RequestCallbacks,
  deadline: Deadline,
): Promise<RawResponse> {
  const response = await new Promise<RawResponse>((resolve, reject) => {
    const chunks: Buffer[] = []
    let head = {} as Omit<RawResponse, 'bytes'>
    const timeoutError = new Error('The request timed out.')
    // Until a connection is established, there is no request to abort.
    deadline.onExpire = () => reject(timeoutError)
    dispatcher.dispatch(request, {
      onRequestStart: (controller) => {
        if (deadline.isExpired) return controller.abort(timeoutError)
        deadline.onExpire = () => controller.abort(timeoutError)
        onSend()
      },
      onResponseStart: (controller, status, headers) => {
        if (status < 200) return
        const header = (name: string) => `${headers[name] ?? ''}`
        // RabbitMQ's web server writes `date` in lowercase, whereas reverse proxies write their own `Date` header.
        const isDirect =
          header('server') === 'Cowboy' && (controller.rawHeaders as Buffer[]).some((text) => `${text}` === 'date')
        head = {status, header, isDirect}
        onHeaders()
      },
      onResponseData: (_, chunk) => void chunks.push(chunk),
      // undici keeps this handler for a while, which must not keep the chunks.
      onResponseEnd: () => resolve({...head, bytes: Buffer.concat(chunks.splice(0))}),
      onResponseError: (_, error) => reject(error),
    })
  })
  // undici releases the connection one event loop iteration later. An earlier request would open a second connection.
  await new Promise((resolve) => setImmediate(resolve))
  return response
}
