import {unescape as percentDecode} from 'node:querystring'
import {HttpError, ToolError} from '../../lib/errors.ts'
import type {HttpRequest} from './endpoint.ts'
import {listNeeds, type Need} from './needs.ts'

/**
 * A refusal (77) that permissions in a virtual host would cure. It is thrown, or is the `cause` of the HttpError. A command
 * that ends with it also prints the remedy (`withGrantAdvice`).
 */
export class MissingPermission extends ToolError {
  /** Whether the refused user was a temporary one, so that other permissions would not help. */
  hadFullAccess = false
  readonly url: string
  readonly vhost: string
  readonly otherCause: 'connection-limit' | 'missing-vhost' | 'reserved-name' | 'unknown' | undefined
  readonly needs: Need[]

  /**
   * @param url the management API that refused, since a command may use two clusters
   * @param otherCause what else makes the broker give the same reason
   * @param needs the rights that the request needs, besides an entry
   */
  constructor(
    url: string,
    vhost: string,
    message: string,
    otherCause?: 'connection-limit' | 'missing-vhost' | 'reserved-name' | 'unknown',
    needs: Need[] = [],
  ) {
    super(message, 'noPermission', {denial: 'permission'})
    this.url = url
    this.vhost = vhost
    this.otherCause = otherCause
    this.needs = needs
  }

  /** Returns the first MissingPermission in an error's cause chain, including the error itself, or `undefined`. */
  static findInCauses(error: unknown): MissingPermission | undefined {
    if (error instanceof MissingPermission) return error
    return error instanceof Error ? MissingPermission.findInCauses(error.cause) : undefined
  }

  /**
   * Recognises the broker's refusal of a request for a missing permission (rabbit_web_dispatch_access_control.erl,
   * rabbit_access_control.erl, rabbit_shovel_parameters.erl). Topic permissions do not count.
   */
  static from(url: string, request: HttpRequest, error: ToolError): MissingPermission | undefined {
    const {method, path} = request
    if (!HttpError.is(error, 400, 401, 403)) return undefined
    const {reason, message} = error
    const shovelVhost = /may not connect to vhost "(.*)"/.exec(reason)?.[1]
    if (shovelVhost !== undefined) return new MissingPermission(url, shovelVhost, message, 'missing-vhost')
    const vhost = findVhost(path)
    if (vhost === undefined || !permissionReason.test(reason)) return undefined
    const otherCause = reason === 'Access refused.' ? findOtherCause(`${method} ${path}`) : undefined
    return new MissingPermission(url, vhost, message, otherCause, listNeeds(request)[0]?.needs)
  }
}

/** Only publishing, fetching and the aliveness test open an AMQP connection of the user (rabbit_mgmt_util.erl). */
function findOtherCause(request: string) {
  if (/^PUT \/api\/\w+\/[^/]+\/amq\./.test(request)) return 'reserved-name'
  return /^POST .*\/(publish|get)$|^GET \/api\/aliveness-test/.test(request) ? 'connection-limit' : 'unknown'
}

const permissionReason =
  /^User not authorised to access|^Access refused\.$|^((403 )?ACCESS_REFUSED - )?(\w+ )?access to (queue|exchange|vhost) /

/** Returns the virtual host that the path of a request names. */
function findVhost(path: string): string | undefined {
  const segment = vhostSegment.exec(path)?.[1]
  return segment && percentDecode(segment)
}

const vhostSegment =
  /^\/api\/(?:queues|exchanges|bindings|consumers|policies|vhost-limits|vhosts|definitions|aliveness-test|(?:parameters|stream)\/[^/]+|(?:shovels|federation-links)(?:\/vhost(?=\/))?)\/([^/?]+)/
