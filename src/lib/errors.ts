/** The exit codes, with the names of sysexits.h where it has one. No other module uses the numbers. */
export const exitCodes = {
  success: 0,
  /** The broker does not match the files, and nothing was changed. */
  differs: 2,
  partial: 3,
  usage: 64,
  dataError: 65,
  noUser: 67,
  unavailable: 69,
  software: 70,
  output: 74,
  temporary: 75,
  noPermission: 77,
  config: 78,
  closedPipe: 141,
} as const

/** The exit codes of rabbitmqadmin, which does not tell its failures apart. */
export const rabbitmqadminExitCodes = {failure: 1, badOption: 2} as const

export type Exit = keyof typeof exitCodes

export const findExit = (code: number): Exit =>
  (Object.keys(exitCodes) as Exit[]).find((name) => exitCodes[name] === code) ?? 'software'

/** How rabbitmqctl prints an error: after `Error:`, on the lines below it, or without that word. */
type Layout = 'inline' | 'block' | 'bare'

interface ToolErrorOptions extends ErrorOptions {
  layout?: Layout
  /** Instead of the usual code of `exit`. */
  exitCode?: number
}

/** An error that the user can act on. It is printed without a stack trace. Any other error is a bug. */
export class ToolError extends Error {
  override name = 'ToolError'
  readonly exit: Exit
  readonly exitCode: number
  readonly layout: Layout

  /** @param message one sentence, without secrets */
  constructor(message: string, exit: Exit, options: ToolErrorOptions = {}) {
    super(message, options)
    this.exit = exit
    this.exitCode = options.exitCode ?? exitCodes[exit]
    this.layout = options.layout ?? 'inline'
  }

  /** The text for stderr, without a line feed at the end. */
  get report(): string {
    return {inline: `Error: ${this.message}`, block: `Error:\n${this.message}`, bare: this.message}[this.layout]
  }
}

const isOfKind = (error: unknown, ...kinds: Exit[]): boolean => error instanceof ToolError && kinds.includes(error.exit)

/** Whether the broker is unavailable or has timed out, so that the same request may succeed later. */
export const isTransient = (error: unknown): boolean => isOfKind(error, 'unavailable', 'temporary')

/** Whether a timeout or a rate limit has occurred. */
export const isTimeoutOrRateLimit = (error: unknown): boolean => isOfKind(error, 'temporary')

/** Whether the broker has refused the credentials, or the user lacks a permission. */
export const isAccessDenied = (error: unknown): boolean => isOfKind(error, 'noPermission')

/** Whether a value was invalid, or an object is missing. */
export const isDataError = (error: unknown): boolean => isOfKind(error, 'dataError')

/** Whether some changes were made before the error. */
export const isPartialFailure = (error: unknown): boolean => isOfKind(error, 'partial')

/** A wrong command line. It is printed with the arguments and the usage line. */
export class UsageError extends ToolError {
  override name = 'UsageError'

  static notEnough = () => new UsageError('not enough arguments.')
  static tooMany = () => new UsageError('too many arguments.')
  static badArgument = (detail: string) => new UsageError(`Bad argument: ${detail}`, 'dataError')
  /** For a node that only the broker can check. */
  static notMember = (node: string) => new UsageError(`node ${node} is not a member of the cluster`, 'usage', 'Error')

  constructor(
    message: string,
    exit: Exit = 'usage',
    readonly heading = 'Error (argument validation)',
  ) {
    super(message, exit)
  }
}

/** Names of columns that a list does not have (64). */
export class UnknownColumns extends UsageError {
  constructor(readonly names: readonly string[]) {
    super(`Info key(s) ${names.join(',')} are not supported`)
  }
}

/** The first connection to a broker, without a proxy, was refused (69). The URL may be wrong. */
export class ConnectionRefused extends ToolError {
  constructor(
    readonly url: string,
    advice: string,
    options: ErrorOptions,
  ) {
    super(`${url} refused the connection: ${advice}`, 'unavailable', options)
  }
}

/** Ends the command when everything has been printed already, for example by the node's own tool. */
export class AlreadyReported extends ToolError {
  override name = 'AlreadyReported'

  constructor(exitCode: number) {
    super(`exit code ${exitCode}`, 'unavailable', {exitCode})
  }

  override get report() {
    return ''
  }
}

/** For what the management API cannot do, but the node's own tool can (--via). */
export class MissingFromApi extends ToolError {
  override name = 'MissingFromApi'

  /**
   * @param gap what the API cannot do, as a clause
   * @param advice what to do without --via
   */
  constructor(
    readonly gap: string,
    advice = '',
  ) {
    super(`${gap}${advice && `: ${advice}`}.`, 'unavailable')
  }
}

/** A setting, profile or file that cannot be used (78). */
export class ConfigError extends ToolError {
  override name = 'ConfigError'

  constructor(message: string, options: ErrorOptions = {}) {
    super(message, 'config', options)
  }
}

/** The profile to change or check does not exist (65). */
export class NoProfile extends ToolError {
  override name = 'NoProfile'

  constructor(profile: string, file: string) {
    super(`There is no profile ${JSON.stringify(profile)} in ${file}.`, 'dataError')
  }
}

/** A name that cannot be part of a path of the API (65). Thrown before any request is sent. */
export class InvalidName extends ToolError {
  override name = 'InvalidName'

  constructor(name: string, why = 'the server would take it for a part of the path') {
    super(`${JSON.stringify(name)} cannot be addressed over the management API: ${why}.`, 'dataError')
  }
}

/** An answer with valid JSON that RabbitMQ would not send (69). */
export class UnexpectedResponse extends ToolError {
  override name = 'UnexpectedResponse'

  constructor(message: string, options: ErrorOptions = {}) {
    super(message, 'unavailable', options)
  }
}

/** An answer with more data than this program reads (69). Asking for less of it helps. */
export class TooLarge extends ToolError {
  override name = 'TooLarge'

  constructor(message: string, options: ErrorOptions = {}) {
    super(message, 'unavailable', options)
  }
}

/** `deadline` is the time of --timeout, `connect` the time to connect, `idle` the time between two bytes of an answer. */
export type TimeLimit = 'deadline' | 'connect' | 'idle'

/** The broker did not answer in time (75). */
export class TimedOut extends ToolError {
  override name = 'TimedOut'

  constructor(
    readonly limit: TimeLimit,
    message: string,
    options: ErrorOptions = {},
  ) {
    super(message, 'temporary', options)
  }
}

/** A change that was sent but not answered, so it may have taken effect. The cause says why there is no answer. */
export class UnknownOutcome extends ToolError {
  override name = 'UnknownOutcome'

  /**
   * @param sentence names the change
   * @param isOver whether the change can no longer take effect. After a mere timeout, it still may.
   */
  constructor(
    override readonly cause: ToolError,
    readonly sentence: string,
    readonly isOver: boolean,
  ) {
    super(`${cause.message} ${sentence}`, cause.exit, {cause})
  }

  /** Finds an UnknownOutcome among the causes of an error. */
  static findBehind(error: unknown): UnknownOutcome | undefined {
    if (error instanceof UnknownOutcome) return error
    return error instanceof Error && error.cause ? UnknownOutcome.findBehind(error.cause) : undefined
  }
}

/** An answer of the broker other than 2xx. The exit code depends on the status. */
export class HttpError extends ToolError {
  override name = 'HttpError'

  /**
   * @param status the HTTP status
   * @param reason the server's `reason` (or `error`), decoded
   * @param message names the URL, what happened and what to do
   * @param body the JSON of the answer, with `error` and `reason` decoded
   */
  constructor(
    readonly status: number,
    readonly reason: string,
    message: string,
    readonly body: Readonly<Record<string, unknown>> = {},
  ) {
    super(message, statusToExit(status))
  }

  static is(error: unknown, ...statuses: number[]): error is HttpError {
    return error instanceof HttpError && statuses.includes(error.status)
  }
}

function statusToExit(status: number): Exit {
  if (status === 401 || status === 403) return 'noPermission'
  if (status === 408 || status === 429 || status === 504) return 'temporary'
  return status >= 400 && status < 500 ? 'dataError' : 'unavailable'
}

/**
 * An error that an API function has recognised, such as UserNotFound. Commands can replace the message with `errorTexts`, since the
 * original has different texts for it.
 */
export abstract class BrokerError extends ToolError {
  /** @param subject the name of the user, the virtual host, … */
  constructor(
    readonly subject: string,
    message: string,
    exit: Exit,
    options: ToolErrorOptions = {layout: 'block'},
  ) {
    super(message, exit, options)
  }
}
