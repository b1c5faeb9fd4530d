import {BrokerError, HttpError, ToolError} from '../../lib/errors.js'

export class UserNotFound extends BrokerError {
  override name = 'UserNotFound'

  constructor(username: string) {
    super(username, `{:no_such_user, ${JSON.stringify(username)}}`, 'unavailable')
  }
}

export class UserExists extends BrokerError {
  override name = 'UserExists'

  constructor(username: string) {
    super(username, `User ${JSON.stringify(username)} already exists`, 'software')
  }
}

/** A permission pattern that is not a valid regular expression. */
export class InvalidRegexp extends BrokerError {
  override name = 'InvalidRegexp'

  /**
   * @param pattern in quotes: the original prints a list of characters or a binary
   * @param problem in quotes
   * @param position in the pattern, in characters from 0
   */
  constructor(pattern: string, problem: string, position: number) {
    super(pattern, `{:invalid_regexp, ${pattern}, {${problem}, ${position}}}`, 'unavailable')
  }
}

export class VhostNotFound extends BrokerError {
  override name = 'VhostNotFound'

  constructor(vhost: string) {
    super(vhost, `Virtual host '${vhost}' does not exist`, 'dataError', {layout: 'bare'})
  }
}

export class NodeNotRunning extends BrokerError {
  override name = 'NodeNotRunning'

  /** @param answering the node that answers at the URL, unless its name is hidden from the user */
  constructor(node: string, url: string, answering = 'a node') {
    const message = `unable to perform an operation on node '${node}': ${answering} answers at ${url}, and its cluster has no running node of that name.`
    super(node, message, 'unavailable', {layout: 'inline'})
  }
}

export class ExchangeNotFound extends BrokerError {
  override name = 'ExchangeNotFound'

  constructor(exchange: string) {
    super(exchange, `Exchange ${exchange} does not exist`, 'unavailable')
  }
}

export class ConnectionNotFound extends BrokerError {
  override name = 'ConnectionNotFound'

  constructor(connection: string) {
    super(connection, `there is no connection '${connection}'.`, 'dataError', {layout: 'inline'})
  }
}

export class QueueNotFound extends BrokerError {
  override name = 'QueueNotFound'

  constructor(queue: string) {
    super(queue, 'Queue not found', 'usage')
  }
}

/** Policies are runtime parameters too. */
export class ParameterNotFound extends BrokerError {
  override name = 'ParameterNotFound'

  constructor(parameter: string) {
    super(parameter, 'Parameter does not exist', 'unavailable')
  }
}

export class FeatureFlagUnsupported extends BrokerError {
  override name = 'FeatureFlagUnsupported'

  constructor(flag: string) {
    super(flag, `Feature flag ${JSON.stringify(flag)} is not supported`, 'usage')
  }
}

/** An AMQP error of the broker; its reason is the subject. */
export class AmqpError extends BrokerError {
  override name = 'AmqpError'

  constructor(
    readonly code: 'precondition_failed' | 'not_implemented',
    reason: string,
  ) {
    super(reason, `{:amqp_error, :${code}, ~c${JSON.stringify(reason)}, :none}`, 'unavailable')
  }
}

export class ShovelNotFound extends BrokerError {
  override name = 'ShovelNotFound'

  constructor(shovel: string) {
    super(shovel, `Shovel '${shovel}' was not found`, 'unavailable')
  }
}

export class LinkNotFound extends BrokerError {
  override name = 'LinkNotFound'

  constructor(link: string) {
    super(link, 'Link with the given ID was not found', 'unavailable')
  }
}

/** The stream plugin would refuse to create the super stream. */
export class SuperStreamRefused extends BrokerError {
  override name = 'SuperStreamRefused'

  /** @param isOld whether to quote characters as Elixir did up to 1.14, like the original of 3.10.8 */
  constructor(reason: 'reference_already_exists' | 'validation_failed', detail: string, isOld = false) {
    const quoted = isOld ? `'${detail.replace(/[\\']/g, '\\$&')}'` : `~c${JSON.stringify(detail)}`
    super(detail, `{:${reason}, ${quoted}}`, 'software')
  }
}

/** The stream does not exist or has no leader. */
export class StreamUnavailable extends BrokerError {
  override name = 'StreamUnavailable'

  constructor(stream: string, isThere: boolean) {
    super(stream, isThere ? 'The stream is not available.' : 'The stream does not exist.', 'unavailable')
  }
}

/** The broker cannot tell, since one of its plugins is disabled. */
export class PluginDisabled extends ToolError {
  override name = 'PluginDisabled'

  /** @param what a noun, such as `shovels` */
  constructor(what: string, plugin: string) {
    super(`the broker does not list ${what}: enable its plugin ${plugin}.`, 'unavailable')
  }
}

/** For commands whose original does not say what kind of object is missing. */
export const objectNotFound = () =>
  new ToolError('Object (queue, stream, exchange, etc) was not found', 'dataError', {layout: 'bare'})

/** Whether an object cannot be removed since somebody else was faster. */
export const isGone = (error: unknown): boolean =>
  HttpError.is(error, 404) || (error instanceof BrokerError && error.name.endsWith('NotFound'))

/** Waits for a request, and returns nothing if the object is not there, for example because somebody else has removed it. */
export const ifThere = <T>(request: Promise<T>): Promise<T | undefined> =>
  request.catch((error) => {
    if (!isGone(error)) throw error
    return undefined
  })
