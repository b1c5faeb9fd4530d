import {AmqpError, QueueNotFound} from '../../client/api/broker_errors.js'
import {nodeSupports} from '../../client/api/versions.js'
import type {HttpClient} from '../../client/http/client.js'
import {type ExitName, NoSuchObject, ToolError} from '../../lib/errors.js'

interface ErrorText {
  text: string
  exit: ExitName
  /** The message inside the object that JSON and YAML print. Without one, they print the text. */
  json?: string
}

/** The messages and exit codes that are specific to a command, by error name. */
export type ErrorTexts = Partial<Record<string, (subject: string) => ErrorText>>

/** For the commands on users and their tags. */
export const userErrorTexts: ErrorTexts = {
  UserNotFound: (username) => ({
    text: `User "${username}" does not exist`,
    exit: 'noUser',
    json: `User ${username} does not exists`,
  }),
}

/** For add_user. */
export const newUserErrorTexts: ErrorTexts = {
  UserExists: (username) => ({
    text: `User "${username}" already exists`,
    exit: 'software',
    json: `User ${username} already exists`,
  }),
}

/** For the commands on permissions. */
export const permissionErrorTexts: ErrorTexts = {
  UserNotFound: (username) => withJsonText(`User ${username} does not exist`, 'noUser'),
  VhostNotFound: (vhost) => withJsonText(`Virtual host ${vhost} does not exist`, 'unavailable'),
  ExchangeNotFound: (exchange) => withJsonText(`Exchange ${exchange} does not exist`, 'unavailable'),
}

const withJsonText = (text: string, exit: ExitName): ErrorText => ({text, exit, json: text})

/** For add_super_stream. rabbitmqctl crashes if the virtual host does not exist. */
export const superStreamErrorTexts: ErrorTexts = {
  VhostNotFound: (vhost) => ({text: `Virtual host '${vhost}' does not exist`, exit: 'software'}),
}

/** The exit code differs from command to command. */
export const missingPasswordError = (exit: ExitName) =>
  ToolError.block('Password is not provided via argument or stdin', exit)

/**
 * Converts an error of delete_queue to that of rabbitmqctl. Before 3.12.5, an unmet condition is a usage error. From
 * 4.1 on, an unknown queue has a different message.
 */
export async function toDeletionError(client: HttpClient, error: unknown): Promise<unknown> {
  if (error instanceof QueueNotFound)
    return (await nodeSupports(client, 'cliNoSuchQueue'))
      ? new NoSuchObject('No such queue was found', 'usage', {layout: 'block'})
      : error
  if (!(error instanceof AmqpError && error.code === 'precondition_failed')) return error
  if (await nodeSupports(client, 'cliAmqpErrors')) return error
  return ToolError.block(error.subject.endsWith('in use') ? 'Queue is in use' : 'Queue is not empty', 'usage')
}
