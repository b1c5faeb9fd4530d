import {ResponseBodyError, WWWAuthenticateChallengeError} from 'openid-client'

/** An unsuccessful response of an issuer (RFC 6749, section 5.2). An empty body or a web page has only a status. */
export interface ErrorReply {
  status: number
  /** The OAuth 2 error code, such as `invalid_client`. */
  code?: string | undefined
  description?: string | undefined
}

/** Returns the response behind an error of openid-client, or `undefined` if there is none or its status is 2xx. */
export function readErrorReply(error: Error): ErrorReply | undefined {
  if (error instanceof ResponseBodyError || error instanceof WWWAuthenticateChallengeError) {
    const fields = error instanceof ResponseBodyError ? error : error.cause[0]?.parameters
    return {status: error.status, code: fields?.error, description: fields?.error_description}
  }
  return error.cause instanceof Response && !error.cause.ok ? {status: error.cause.status} : undefined
}

/** Whether the issuer has declined, rather than being unavailable. A 404 may come from an ingress in an outage. */
export const isRefusal = ({status, code}: ErrorReply): boolean =>
  code === undefined ? [400, 401, 403].includes(status) : !['server_error', 'temporarily_unavailable'].includes(code)

/** Whether the OAuth issuer may have refused a request because of how the client secret was sent: HTTP Basic or form field. */
export const mayRejectMethod = ({status, code}: ErrorReply): boolean =>
  status === 401 || code === undefined || ['invalid_client', 'unauthorized_client', 'invalid_request'].includes(code)

export const formatReply = ({status, code}: ErrorReply): string => (code ? `${status} ${code}` : `${status}`)
