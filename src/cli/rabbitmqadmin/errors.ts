import {rabbitmqadminExitCodes as exitCodes} from '../../lib/errors.js'

/** A command that failed. */
export class AdminCommandError extends Error {
  override name = this.constructor.name
  readonly exitCode: number = exitCodes.failure

  get report(): string {
    return `*** ${this.message}\n`
  }
}

/** An invalid command line. The report refers to `--help`. */
export class AdminUsageError extends AdminCommandError {
  override get report(): string {
    return `\nERROR: ${this.message}\n\nrabbitmqadmin --help for help\n`
  }
}

/** An unknown flag, or an invalid flag value. */
export class AdminFlagError extends AdminUsageError {
  override readonly exitCode = exitCodes.badOption

  override get report(): string {
    return `Usage\n=====\n  rabbitmqadmin [options] subcommand\n\nrabbitmqadmin: error: ${this.message}`
  }
}

/** Returns a handler that reports a file system error. */
export const throwFileError =
  (file: string, action: 'read' | 'written') =>
  ({code}: NodeJS.ErrnoException): never => {
    throw new AdminCommandError(`The file ${file} cannot be ${action} (${code}).`)
  }
