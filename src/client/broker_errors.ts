import {
  BrokerError,
  type ErrorLayout,
  type ExitName,
  HttpError,
  ignoreError,
  NoSuchObject,
  ToolError,
  UnsupportedFeature,
} from '../lib/errors.ts'

/** Defines a BrokerError class that takes only a subject. `name` is also its key in a command's `errorTexts`. */
const defineError = (
  name: string,
  exit: ExitName,
  describe: (subject: string) => string,
  layout: ErrorLayout = 'block',
) =>
  class extends BrokerError {
    override name = name

    constructor(subject: string) {
      super(subject, describe(subject), exit, {layout})
    }
  }

export const UserNotFound = defineError(
  'UserNotFound',
  'unavailable',
  (user) => `{:no_such_user, ${JSON.stringify(user)}}`,
)

export const UserExists = defineError('UserExists', 'software', (user) => `User ${JSON.stringify(user)} already exists`)

export class InvalidRegexp extends BrokerError {
  override name = 'InvalidRegexp'

  /**
   * @param pattern an Elixir literal, because rabbitmqctl prints a charlist in some errors and a binary in others
   * @param problem the broker's description of the syntax error, already quoted
   * @param position zero-based character offset in the pattern
   */
  constructor(pattern: string, problem: string, position: number) {
    super(pattern, `{:invalid_regexp, ${pattern}, {${problem}, ${position}}}`, 'unavailable')
  }
}

export const VhostNotFound = defineError(
  'VhostNotFound',
  'dataError',
  (vhost) => `Virtual host '${vhost}' does not exist`,
  'bare',
)

export class NodeNotRunning extends BrokerError {
  override name = 'NodeNotRunning'

  /** @param servingNode omit it if the user may not see node names */
  constructor(node: string, url: string, servingNode = 'a node') {
    const message = {
      summary: `unable to perform an operation on node '${node}'`,
      detail: `${servingNode} responds at ${url}, and its cluster has no running node of that name.`,
    }
    super(node, message, 'unavailable', {layout: 'inline'})
  }
}

export const ExchangeNotFound = defineError(
  'ExchangeNotFound',
  'unavailable',
  (name) => `Exchange ${name} does not exist`,
)

export const ConnectionNotFound = defineError(
  'ConnectionNotFound',
  'dataError',
  (connection) => `there is no connection '${connection}'.`,
  'inline',
)

export const QueueNotFound = defineError('QueueNotFound', 'usage', () => 'Queue not found')

/** Thrown when a runtime parameter does not exist (69). That includes policies, which are stored as runtime parameters. */
export const ParameterNotFound = defineError('ParameterNotFound', 'unavailable', () => 'Parameter does not exist')

/** No plugin provides the component of a runtime parameter. `subject` holds the broker's explanation. */
export const UnknownComponent = defineError('UnknownComponent', 'unavailable', (reason) => reason)

/** Returns the advice to enable the shovel or federation plugin, if `reason` says that it is disabled. */
export function suggestComponentPlugin(reason: string): string | undefined {
  const [, name] = /component (shovel|federation)[\w-]* not found/.exec(reason) ?? []
  return name && `This component needs a plugin. On every node, run: rabbitmq-plugins enable rabbitmq_${name}`
}

export const FeatureFlagUnsupported = defineError(
  'FeatureFlagUnsupported',
  'usage',
  (flag) => `Feature flag ${JSON.stringify(flag)} is not supported`,
)

/** An AMQP error raised by the broker. `subject` holds the broker's explanation. */
export class AmqpError extends BrokerError {
  override name = 'AmqpError'

  constructor(code: 'precondition_failed' | 'not_implemented', reason: string) {
    super(reason, `{:amqp_error, :${code}, ~c${JSON.stringify(reason)}, :none}`, 'unavailable')
  }
}

export class DeleteConditionFailed extends AmqpError {
  readonly condition: 'if-empty' | 'if-unused'

  constructor(condition: 'if-empty' | 'if-unused', reason: string) {
    super('precondition_failed', reason)
    this.condition = condition
  }
}

/** rmqctl refuses to delete a stream with `if-empty` or `if-unused`, because the broker would ignore them. */
export class DeleteConditionIgnored extends AmqpError {
  constructor(reason: string) {
    super('not_implemented', reason)
  }
}

export const ShovelNotFound = defineError('ShovelNotFound', 'unavailable', (name) => `Shovel '${name}' was not found`)

export const LinkNotFound = defineError('LinkNotFound', 'unavailable', () => 'Link with the given ID was not found')

/** Thrown for a super stream that the stream plugin would reject, because a name is invalid or taken (70). */
export class SuperStreamRefused extends BrokerError {
  override name = 'SuperStreamRefused'

  /** @param useLegacyQuotes whether to print `'text'`, like rabbitmqctl 3.10.8 (Elixir up to 1.14), not `~c"text"` */
  constructor(reason: 'reference_already_exists' | 'validation_failed', detail: string, useLegacyQuotes = false) {
    const quoted = useLegacyQuotes ? `'${detail.replace(/[\\']/g, '\\$&')}'` : `~c${JSON.stringify(detail)}`
    super(detail, `{:${reason}, ${quoted}}`, 'software')
  }
}

/** A stream does not exist or has no leader. */
export class StreamUnavailable extends BrokerError {
  override name = 'StreamUnavailable'

  constructor(stream: string, exists: boolean) {
    super(stream, exists ? 'The stream is not available.' : 'The stream does not exist.', 'unavailable')
  }
}

/** Thrown when objects such as shovels cannot be listed, because their management plugin is disabled (69). */
export class PluginDisabled extends ToolError {
  /** @param resource a plural noun, such as `shovels` */
  constructor(resource: string, plugin: string) {
    super({summary: `the broker does not list ${resource}`, detail: `enable its plugin ${plugin}.`}, 'unavailable')
  }
}

/** Creates the error (69) for a rejected request. As in rabbitmqctl, `reason` is on the line after `Error:`. */
export const rejectionError = (reason: string, cause?: unknown): ToolError =>
  new ToolError(reason, 'unavailable', {layout: 'block', cause})

/** Creates the generic error (65) that some commands of the CLI tools print for a missing object. */
export const objectNotFoundError = () =>
  new NoSuchObject('Object (queue, stream, exchange, etc) was not found', 'dataError', {layout: 'bare'})

/** Whether an error means that the object does not exist: a 404 response or one of the `…NotFound` errors. */
export const isNotFound = (error: unknown): boolean =>
  HttpError.is(error, 404) || (error instanceof BrokerError && error.name.endsWith('NotFound'))

/** Resolves to `undefined` instead of rejecting if the object does not exist. */
export const ignoreNotFound = <T>(request: Promise<T>): Promise<T | undefined> =>
  request.catch((error) => {
    if (!isNotFound(error)) throw error
    return undefined
  })

/** Resolves to an empty list if the broker's version lacks this kind of object, so that there cannot be any. */
export const emptyIfUnsupported = async <T>(request: Promise<T[]>): Promise<T[]> =>
  (await request.catch(ignoreError(UnsupportedFeature))) ?? []
