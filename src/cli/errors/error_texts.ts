import {type ExitName, ToolError} from '../../lib/errors.ts'

interface ErrorText {
  text: string
  exit: ExitName
  /** The message in the error object of the JSON and YAML formatters. If it is absent, those formatters print `text`. */
  json?: string
}

/** The messages and exit codes that are specific to a command, by error name. */
export type ErrorTexts = Partial<Record<string, (subject: string) => ErrorText>>

/** rabbitmqctl's error messages for the commands on users and their tags. */
export const userErrorTexts: ErrorTexts = {
  UserNotFound: (username) => ({
    text: `User "${username}" does not exist`,
    exit: 'noUser',
    json: `User ${username} does not exists`,
  }),
}

/** rabbitmqctl's error messages for the commands on permissions. */
export const permissionErrorTexts: ErrorTexts = {
  UserNotFound: (username) => withJsonText(`User ${username} does not exist`, 'noUser'),
  VhostNotFound: (vhost) => withJsonText(`Virtual host ${vhost} does not exist`, 'unavailable'),
  ExchangeNotFound: (exchange) => withJsonText(`Exchange ${exchange} does not exist`, 'unavailable'),
}

const withJsonText = (text: string, exit: ExitName): ErrorText => ({text, exit, json: text})

/** Creates rabbitmqctl's error for a missing password, whose exit code depends on the command. */
export const missingPasswordError = (exit: ExitName) =>
  ToolError.block('Password is not provided via argument or stdin', exit)
