import {UnexpectedResponse} from '../../lib/errors.ts'
import {type Json, parse} from '../../lib/json.ts'
import {assumeNulls} from '../table_values.ts'
import {type HttpResponse, type RequestLine, toResponseError} from './response.ts'

export interface ParsedBody {
  value: unknown
  /** Identifies the response in error messages, as in `http://mq:15672 responded to GET /api/overview`. */
  source: string
}

/** Returns the start of an error message about a response, such as `http://mq:15672 responded to GET /api/overview`. */
export const describeSource = ({method, path}: RequestLine, {label}: HttpResponse): string =>
  `${label} responded to ${method} ${path}`

/**
 * Parses the JSON in the response to a GET.
 *
 * @throws UnexpectedResponse (69) if the JSON is invalid, or ToolError (69) if the content type is not JSON either
 */
export function parseResponse(request: RequestLine, response: HttpResponse, warn: (warning: string) => void): Json {
  const {text} = response
  const source = describeSource(request, response)
  try {
    const body = parse(text)
    return text.includes('"undefined"') ? assumeNulls(body, warn) : body
  } catch (error) {
    // Excessively nested JSON causes a RangeError.
    if (!(error instanceof SyntaxError || error instanceof RangeError)) throw error
    if (!/json/i.test(response.contentType)) throw toResponseError(request, response)
    throw new UnexpectedResponse(`${source} with invalid JSON.`)
  }
}
