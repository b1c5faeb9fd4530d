import {rabbitmqadminExitCodes as exitCodes} from '../../lib/errors.js'

/** A command line that rabbitmqadmin refuses, with a hint at its help. */
export class Refusal extends Error {
  override name = 'Refusal'
  readonly exitCode: number = exitCodes.failure

  get report(): string {
    return `\nERROR: ${this.message}\n\nrabbitmqadmin --help for help\n`
  }
}

/** An option that rabbitmqadmin does not have, or a value that it cannot take. */
export class BadOption extends Refusal {
  override name = 'BadOption'
  override readonly exitCode = exitCodes.badOption

  override get report(): string {
    return `Usage\n=====\n  rabbitmqadmin [options] subcommand\n\nrabbitmqadmin: error: ${this.message}`
  }
}

/** A command that did not succeed. */
export class Failure extends Error {
  override name = 'Failure'
  readonly exitCode = exitCodes.failure

  get report(): string {
    return `*** ${this.message}\n`
  }
}
