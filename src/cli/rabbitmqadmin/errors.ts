import {rabbitmqadminExitCodes as exitCodes} from '../../lib/errors.js'

/** An invalid command line. The report refers to `--help`. */
export class AdminUsageError extends Error {
  override name = 'AdminUsageError'
  readonly exitCode: number = exitCodes.failure

  get report(): string {
    return `\nERROR: ${this.message}\n\nrabbitmqadmin --help for help\n`
  }
}

/** An unknown flag, or an invalid flag value. */
export class AdminFlagError extends AdminUsageError {
  override name = 'AdminFlagError'
  override readonly exitCode = exitCodes.badOption

  override get report(): string {
    return `Usage\n=====\n  rabbitmqadmin [options] subcommand\n\nrabbitmqadmin: error: ${this.message}`
  }
}

/** A command that failed. */
export class AdminCommandError extends Error {
  override name = 'AdminCommandError'
  readonly exitCode = exitCodes.failure

  get report(): string {
    return `*** ${this.message}\n`
  }
}

/** Returns a handler that reports a file system error. */
export const throwFileError =
  (file: string, action: 'read' | 'written') =>
  ({code}: NodeJS.ErrnoException): never => {
    throw new AdminCommandError(`The file ${file} cannot be ${action} (${code}).`)
  }
