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
   * @param pattern already quoted, because rabbitmqctl prints either a charlist or a binary
   * @param problem already quoted
   * @param position zero-based character offset in the pattern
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

  /** @param servingNode the node that serves the URL; omitted if the user may not see its name */
  constructor(node: string, url: string, servingNode = 'a node') {
    const message = `unable to perform an operation on node '${node}': ${servingNode} answers at ${url}, and its cluster has no running node of that name.`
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

/** Also used for policies, which are stored as runtime parameters. */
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

/** An AMQP error raised by the broker. The error's subject is the broker's reason. */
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

/** The stream plugin would reject the super stream. */
export class SuperStreamRefused extends BrokerError {
  override name = 'SuperStreamRefused'

  /** @param useLegacyQuotes whether to quote charlists as Elixir did up to 1.14, like rabbitmqctl 3.10.8 */
  constructor(reason: 'reference_already_exists' | 'validation_failed', detail: string, useLegacyQuotes = false) {
    const quoted = useLegacyQuotes ? `'${detail.replace(/[\\']/g, '\\$&')}'` : `~c${JSON.stringify(detail)}`
    super(detail, `{:${reason}, ${quoted}}`, 'software')
  }
}

/** The stream does not exist or has no leader. */
export class StreamUnavailable extends BrokerError {
  override name = 'StreamUnavailable'

  constructor(stream: string, exists: boolean) {
    super(stream, exists ? 'The stream is not available.' : 'The stream does not exist.', 'unavailable')
  }
}

/** The information is unavailable because the plugin that provides it is disabled. */
export class PluginDisabled extends ToolError {
  override name = 'PluginDisabled'

  /** @param resource a plural noun, such as `shovels` */
  constructor(resource: string, plugin: string) {
    super(`the broker does not list ${resource}: enable its plugin ${plugin}.`, 'unavailable')
  }
}

/** Creates the error (65) for commands where RabbitMQ's CLI tools do not name the type of the missing object. */
export const objectNotFoundError = () =>
  new ToolError('Object (queue, stream, exchange, etc) was not found', 'dataError', {layout: 'bare'})

/** Whether an error means that the object does not exist: a 404 response or one of the `…NotFound` errors. */
export const isNotFound = (error: unknown): boolean =>
  HttpError.is(error, 404) || (error instanceof BrokerError && error.name.endsWith('NotFound'))

/**
 * Resolves to `undefined` instead of rejecting if the object does not exist, for example after a concurrent deletion.
 */
export const ignoreNotFound = <T>(request: Promise<T>): Promise<T | undefined> =>
  request.catch((error) => {
    if (!isNotFound(error)) throw error
    return undefined
  })
