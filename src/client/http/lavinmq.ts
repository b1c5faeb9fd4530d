import {ToolError} from '../../lib/errors.ts'
import {formatRequest, type HttpResponse, type RequestLine} from './response.ts'

/** LavinMQ imitates the API only in part: its lists end at 10,000 items in silence, and a fetch that removes dead-letters. */
export const isFromLavinMq = ({header}: HttpResponse): boolean => header('lavinmq-version') !== ''

/** @param applied a write that was the command's first request, and so could not be withheld */
export function lavinMqError(url: string, applied?: RequestLine): ToolError {
  const summary = `${url} is LavinMQ, which rmqctl does not support`
  const advice = "use lavinmqctl, or 'rmqctl api' for single requests."
  return applied
    ? new ToolError(
        {summary, detail: `it has carried out ${formatRequest(applied)}. From now on, ${advice}`},
        'partial',
      )
    : new ToolError({summary, detail: advice}, 'config')
}
