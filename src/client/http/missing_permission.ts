import {unescape as percentDecode} from 'node:querystring'
import {HttpError, ToolError} from '../../lib/errors.js'

/**
 * A refusal (77) that permissions in a virtual host would cure. It is thrown, or is the `cause` of the HttpError. A command
 * that ends with it also prints the remedy (`withGrantAdvice`).
 */
export class MissingPermission extends ToolError {
  /**
   * @param url the management API that refused, since a command may use two clusters
   * @param mayBeConnectionLimit whether the broker gives the same reason if `max-connections` is reached
   */
  constructor(
    readonly url: string,
    readonly vhost: string,
    message: string,
    readonly mayBeConnectionLimit = false,
  ) {
    super(message, 'noPermission', {denial: 'permission'})
  }

  /** Returns the first MissingPermission in an error's cause chain, including the error itself, or `undefined`. */
  static findInCauses(error: unknown): MissingPermission | undefined {
    if (error instanceof MissingPermission) return error
    return error instanceof Error ? MissingPermission.findInCauses(error.cause) : undefined
  }

  /**
   * Recognises the broker's refusal of a request for a missing permission (rabbit_web_dispatch_access_control.erl,
   * rabbit_access_control.erl, rabbit_shovel_parameters.erl). Topic permissions do not count.
   *
   * @param path the path of the request, including `/api`
   */
  static from(url: string, path: string, error: ToolError): MissingPermission | undefined {
    if (!HttpError.is(error, 400, 401, 403)) return undefined
    const {reason, message} = error
    const shovelVhost = /may not connect to vhost "(.*)"/.exec(reason)?.[1]
    if (shovelVhost !== undefined) return new MissingPermission(url, shovelVhost, message)
    const segment = vhostSegment.exec(path)?.[1]
    if (segment === undefined || !permissionReason.test(reason)) return undefined
    return new MissingPermission(url, percentDecode(segment), message, reason === 'Access refused.')
  }
}

const permissionReason =
  /^User not authorised to access|^Access refused\.$|^((403 )?ACCESS_REFUSED - )?(\w+ )?access to (queue|exchange|vhost) /

const vhostSegment =
  /^\/api\/(?:queues|exchanges|bindings|consumers|policies|vhost-limits|vhosts|definitions|aliveness-test|(?:parameters|stream)\/[^/]+|(?:shovels|federation-links)(?:\/vhost(?=\/))?)\/([^/?]+)/
