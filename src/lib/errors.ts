import {toClause} from './text.ts'

/** The exit codes, named after sysexits.h where possible. Other modules refer to them only by name. */
export const exitCodes = {
  success: 0,
  /** Nothing was changed: a comparison such as `diff` has found differences, or a change was refused or not confirmed. */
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

/** The exit codes of rabbitmqadmin, which does not distinguish between kinds of failure, and one for an incomplete list. */
export const rabbitmqadminExitCodes = {failure: 1, badOption: 2, partial: exitCodes.partial} as const

/** The exit codes of `--formatter nagios`, the only formatter that changes them. */
export const nagiosExitCodes = {OK: 0, WARNING: 1, CRITICAL: 2, UNKNOWN: 3} as const

export type ExitName = keyof typeof exitCodes

/** Returns the name of an exit code, or `software` if the code is unknown. */
export const toExitName = (code: number): ExitName =>
  (Object.keys(exitCodes) as ExitName[]).find((name) => exitCodes[name] === code) ?? 'software'

/** How rabbitmqctl prints a message: on the same line as `Error:`, on the lines below it, or without that prefix. */
export type ErrorLayout = 'inline' | 'block' | 'bare'

/**
 * What the broker has refused: the login, or access to a virtual host or its objects. `tagOrPermission` is for policies and
 * parameters, where the broker's reply does not distinguish a missing permission from a missing `policymaker` tag.
 */
export type Denial = 'login' | 'permission' | 'tagOrPermission'

interface ToolErrorOptions extends ErrorOptions {
  denial?: Denial | undefined
  layout?: ErrorLayout
  /** Overrides the exit code, which is otherwise looked up in `exitCodes` by the constructor's `exit` argument. */
  exitCode?: number
  /** The lines after the message, such as advice. Pass each separately, because a newline may be escaped. */
  notes?: readonly string[]
}

/** An error message in two parts, so that callers can reuse either. It is printed as `summary: detail`, or as `summary.` */
export interface Explanation {
  /** What has failed, as a clause. */
  summary: string
  /** The reason or the remedy, with its final punctuation. */
  detail?: string | undefined
}

export const formatExplanation = ({summary, detail}: Explanation): string =>
  detail === undefined ? `${summary}.` : `${summary}: ${detail}`

/** An error that the user can act on. It is printed without a stack trace. Any other error is a bug. */
export class ToolError extends Error implements Explanation {
  override name = this.constructor.name
  readonly exit: ExitName
  readonly exitCode: number
  readonly layout: ErrorLayout
  readonly lines: readonly string[]
  readonly summary: string
  readonly detail: string | undefined
  /**
   * What the broker has refused, by default as in `cause`. It is unset if the broker reports a missing tag, or if the
   * refusal came from elsewhere, such as ssh or an OAuth issuer.
   */
  denial: Denial | undefined

  /** Creates an error that is printed on the lines below `Error:`, as most errors of rabbitmqctl are. */
  static block = (message: string, exit: ExitName) => new ToolError(message, exit, {layout: 'block'})
  /** Creates an error that is printed without `Error:`. */
  static bare = (message: string, exit: ExitName) => new ToolError(message, exit, {layout: 'bare'})

  /** @param message the text for the user, which must not contain secrets such as passwords */
  constructor(message: string | Explanation, exit: ExitName, options: ToolErrorOptions = {}) {
    const isText = typeof message === 'string'
    const lines = [isText ? message : formatExplanation(message), ...(options.notes ?? [])]
    super(lines.join('\n'), options)
    this.lines = lines
    this.summary = isText ? toClause(this.message) : message.summary
    this.detail = isText ? undefined : message.detail
    this.exit = exit
    this.exitCode = options.exitCode ?? exitCodes[exit]
    this.layout = options.layout ?? 'inline'
    this.denial = options.denial ?? (options.cause instanceof ToolError ? options.cause.denial : undefined)
  }

  /** The text to print on stderr, without a trailing newline. */
  get report(): string {
    return {inline: `Error: ${this.message}`, block: `Error:\n${this.message}`, bare: this.message}[this.layout]
  }
}

/** An error that lists problems, one per line. The default exit code is that of invalid input (65). */
export class ProblemList extends ToolError {
  constructor([first = '', ...notes]: readonly string[], exit: ExitName = 'dataError') {
    super(first, exit, {notes, layout: notes.length > 0 ? 'block' : 'inline'})
  }
}

const isOfKind = (error: unknown, ...kinds: ExitName[]): boolean =>
  error instanceof ToolError && kinds.includes(error.exit)

/**
 * Whether an error is of the kind `unavailable` (69) or `temporary` (75), as when the broker is down or has timed out.
 * Some permanent errors, such as `UnsupportedFeature`, are `unavailable` too.
 */
export const isTransient = (error: unknown): boolean => isOfKind(error, 'unavailable', 'temporary')

/** Whether an error is a temporary failure (exit code 75), such as a timeout, a rate limit or a lock that is taken. */
export const isTimeoutOrRateLimit = (error: unknown): boolean => isOfKind(error, 'temporary')

/** Whether an error denies access (exit code 77), as for refused credentials or a missing tag or permission. */
export const isAccessDenied = (error: unknown): boolean => isOfKind(error, 'noPermission')

/** Whether an error denies access (exit code 77) and is not a `LoginRefused`, as for a missing tag or permission. */
export const isForbidden = (error: unknown): boolean => isAccessDenied(error) && !(error instanceof LoginRefused)

/** Whether an error is of the kind `dataError` (exit code 65), as for an invalid value or an HTTP 404. */
export const isDataError = (error: unknown): boolean => isOfKind(error, 'dataError')

/** Whether an error reports that the command failed after making some of its changes (exit code 3). */
export const isPartialFailure = (error: unknown): boolean => isOfKind(error, 'partial')

/**
 * Thrown when a command stops before its first change. The message begins with "nothing was changed". Use this class
 * instead of writing that phrase yourself, so that `explainError` can correct it if a write was in fact sent.
 */
export class NothingChanged extends ToolError {
  readonly reason: string

  /** @param reason one or more sentences, starting in lower case */
  constructor(reason: string, exit: ExitName = 'differs', options?: ToolErrorOptions) {
    super(`nothing was changed: ${reason}`, exit, options)
    this.reason = reason
  }
}

/** An invalid command line. In compatibility mode, it is printed with the arguments and the usage line. */
export class UsageError extends ToolError {
  static notEnoughArguments = () => new UsageError('not enough arguments.')
  static tooManyArguments = () => new UsageError('too many arguments.')
  static badArgument = (detail: string) => new UsageError(`Bad argument: ${detail}`, 'dataError')
  /** Creates the error for a node name that turns out not to be a cluster member. */
  static notClusterMember = (node: string) =>
    new UsageError(`node ${node} is not a member of the cluster`, 'usage', 'Error')
  readonly heading: string

  constructor(message: string, exit: ExitName = 'usage', heading = 'Error (argument validation)') {
    super(message, exit)
    this.heading = heading
  }
}

/** Thrown for requested columns that a list does not have (exit code 64). */
export class UnknownColumns extends UsageError {
  readonly names: readonly string[]

  constructor(names: readonly string[]) {
    super(`Info key(s) ${names.join(',')} are not supported`)
    this.names = names
  }
}

/** ECONNREFUSED on a direct connection to a URL that has not responded before, and may be wrong (exit code 69). */
export class ConnectionRefused extends ToolError {
  readonly url: string

  constructor(url: string, advice: string, options: ErrorOptions) {
    super({summary: `${url} refused the connection`, detail: advice}, 'unavailable', options)
    this.url = url
  }
}

/**
 * Thrown when the broker, an OAuth issuer or a tunnel has refused the credentials, or the user is not logged in (exit
 * code 77). It is not an HttpError, so that code that tolerates a missing permission does not ignore it.
 */
export class LoginRefused extends ToolError {
  constructor(message: string | Explanation, denial?: Denial) {
    super(message, 'noPermission', {denial})
  }
}

/** Ends a command whose error has already been printed, for example by one of RabbitMQ's CLI tools. */
export class AlreadyReported extends ToolError {
  constructor(exitCode: number) {
    super(`exit code ${exitCode}`, 'unavailable', {exitCode})
  }

  override get report() {
    return ''
  }
}

/** Thrown for an operation that the management API does not support, but --via does (exit code 69). */
export class MissingFromApi extends ToolError {
  readonly limitation: string

  /**
   * @param limitation a clause that says what the API cannot do
   * @param advice a workaround other than --via
   */
  constructor(limitation: string, advice = '') {
    super({summary: limitation, detail: advice ? `${advice}.` : undefined}, 'unavailable')
    this.limitation = limitation
  }
}

/** Thrown when the broker's version lacks a feature (exit code 69). */
export class UnsupportedFeature extends ToolError {
  /** @param reason a clause that names the feature, and the version that added or removed it */
  constructor(reason: string) {
    super(`${reason}.`, 'unavailable')
  }
}

/** Why the API has no statistics, as a clause. It names both settings, since the API does not tell which is set. */
export const statisticsDisabledReason =
  'statistics are disabled by management_agent.disable_metrics_collector or management.disable_stats'

/** Thrown when a command needs the management statistics, which the broker's configuration disables (exit code 69). */
export class StatisticsDisabled extends MissingFromApi {
  /** @param subject what the API cannot report without statistics, such as `consumers` */
  constructor(subject: string) {
    super(`the management API does not report ${subject}, because ${statisticsDisabledReason}`)
  }
}

/** An invalid or unusable setting, profile or file (exit code 78). */
export class ConfigError extends ToolError {
  constructor(message: string | Explanation, options: ErrorOptions = {}) {
    super(message, 'config', options)
  }
}

/** Thrown when the profile to change or check does not exist (exit code 65). */
export class NoProfile extends ToolError {
  constructor(profile: string, file: string) {
    super(`There is no profile ${JSON.stringify(profile)} in ${file}.`, 'dataError')
  }
}

/** Thrown for a missing object, with any message and exit code. --if-exists turns it into success. */
export class NoSuchObject extends ToolError {}

/** A name that cannot be used as a segment of an API path (exit code 65). Thrown before any request is sent. */
export class InvalidName extends ToolError {
  constructor(name: string, reason = 'the server would interpret it as part of the path') {
    super(
      {summary: `${JSON.stringify(name)} cannot be addressed over the management API`, detail: `${reason}.`},
      'dataError',
    )
  }
}

/** A response with invalid JSON, or with JSON in a shape that RabbitMQ does not send (exit code 69). */
export class UnexpectedResponse extends ToolError {
  constructor(message: string | Explanation, options: ErrorOptions = {}) {
    super(message, 'unavailable', options)
  }
}

/** A response that exceeds the size limit (exit code 69). Requesting less data may succeed. */
export class TooLarge extends ToolError {
  constructor(message: string | Explanation, options: ErrorOptions = {}) {
    super(message, 'unavailable', options)
  }
}

/**
 * The limit that has expired. `deadline` is --timeout, and `connect` is the limit for opening a connection or tunnel.
 * `idle` is any other wait, such as for the next byte of a response or for a command that prints a secret.
 */
export type TimeoutKind = 'deadline' | 'connect' | 'idle'

/** Thrown when the broker, or another party such as ssh or an OAuth issuer, takes too long (exit code 75). */
export class TimedOut extends ToolError {
  readonly limit: TimeoutKind

  constructor(limit: TimeoutKind, message: string | Explanation, options: ErrorOptions = {}) {
    super(message, 'temporary', options)
    this.limit = limit
  }
}

/** Thrown when the time of `withResponseTimeout` expires (exit code 75). It is neither retried nor failed over. */
export class NoResponse extends ToolError {
  constructor(message: string) {
    super(message, 'temporary')
  }
}

/** No response came within the broker's own limit of 60 seconds, though it may still be working (exit code 75). */
export class ResponseOverdue extends TimedOut {
  constructor(message: Explanation) {
    super('idle', message)
  }
}

/**
 * Thrown when a write was sent but no response from the broker arrived, so the write may have taken effect. `cause` is
 * the underlying failure, such as a timeout or the gateway error of a proxy.
 */
export class UnknownOutcome extends ToolError {
  override readonly summary: string
  override readonly cause: ToolError
  readonly description: string
  readonly isSettled: boolean

  /**
   * @param description a sentence that identifies the change
   * @param isSettled whether the outcome, although unknown, is final. False after a timeout, because the broker may still
   *   apply the change later.
   */
  constructor(cause: ToolError, description: string, isSettled: boolean) {
    super(`${cause.message} ${description}`, cause.exit, {cause})
    this.cause = cause
    this.description = description
    this.isSettled = isSettled
    this.summary = cause.summary
  }

  /** Returns the first UnknownOutcome in an error's cause chain, including the error itself, or `undefined`. */
  static findInCauses(error: unknown): UnknownOutcome | undefined {
    if (error instanceof UnknownOutcome) return error
    return error instanceof Error && error.cause ? UnknownOutcome.findInCauses(error.cause) : undefined
  }
}

/** The causes that rmqctl recognises in the `reason` of an error response, so that callers need not match its text. */
export type BrokerCause = 'inequivalentArgument' | 'userExists' | 'processNotFound' | 'internalError'

/** A response with an error status. The exit code depends on the status. */
export class HttpError extends ToolError {
  readonly status: number
  readonly reason: string
  readonly body: Readonly<Record<string, unknown>>
  readonly brokerCause: BrokerCause | undefined

  /**
   * @param reason the decoded `reason` field of the response, or else its `error` field
   * @param message names the URL, what happened and what to do
   * @param body the JSON body of the response, with `error` and `reason` decoded
   * @param brokerCause what `reason` means, if it is recognised
   */
  constructor(
    status: number,
    reason: string,
    message: string | Explanation,
    body: Readonly<Record<string, unknown>> = {},
    brokerCause?: BrokerCause,
  ) {
    super(message, statusToExit(status))
    this.status = status
    this.reason = reason
    this.body = body
    this.brokerCause = brokerCause
  }

  static is(error: unknown, ...statuses: number[]): error is HttpError {
    return error instanceof HttpError && statuses.includes(error.status)
  }
}

/** Creates a `catch` callback that passes an HttpError with one of the statuses to `handle`, and rethrows any other. */
export function onStatus<T>(statuses: number[], handle: (error: HttpError) => T): (error: unknown) => T {
  return (error) => {
    if (!HttpError.is(error, ...statuses)) throw error
    return handle(error)
  }
}

/** Creates a `catch` callback that returns `undefined` for an HttpError with one of the statuses. */
export const ignoreStatus = (...statuses: number[]) => onStatus(statuses, () => undefined)

/** Creates a `catch` callback that replaces an HttpError as `errors` says for its status, and rethrows any other. */
export function translateStatus(errors: Record<number, (error: HttpError) => Error | Promise<Error>>) {
  return async (error: unknown): Promise<never> => {
    throw (error instanceof HttpError && (await errors[error.status]?.(error))) || error
  }
}

/** Creates a `catch` callback that returns `undefined` for an error of one class, and rethrows any other. */
export const ignoreError = (errorClass: new (...args: never[]) => Error) => (error: unknown) => {
  if (!(error instanceof errorClass)) throw error
  return undefined
}

/** Whether an error means that the user lacks a tag or a permission. */
export const isNoPermission = (error: unknown): boolean => error instanceof ToolError && error.exit === 'noPermission'

function statusToExit(status: number): ExitName {
  if (status === 401 || status === 403) return 'noPermission'
  if (status === 408 || status === 429 || status === 504) return 'temporary'
  return status >= 400 && status < 500 ? 'dataError' : 'unavailable'
}

/**
 * The base class of errors such as UserNotFound, to which `client/api/` converts the broker's responses. Commands can
 * override the message with `errorTexts`, because rabbitmqctl's text differs from command to command.
 */
export abstract class BrokerError extends ToolError {
  readonly subject: string

  /** @param subject the name of the affected resource, such as a user or virtual host */
  constructor(
    subject: string,
    message: string | Explanation,
    exit: ExitName,
    options: ToolErrorOptions = {layout: 'block'},
  ) {
    super(message, exit, options)
    this.subject = subject
  }
}
