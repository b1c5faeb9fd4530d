import type {NodeStatus} from '../../client/api/status.js'
import type {Term} from '../../lib/erlang/term.js'
import type {Section} from '../../output/sections.js'
import {toStatusObject} from './status/object.js'
import {toStatusSections} from './status/sections.js'
import {toStatusTerm} from './status/term.js'
import {StatusValues} from './status/values.js'

/** The output of `status` as text sections, as a JSON object and as an Erlang term. */
export class StatusReport {
  readonly #values: StatusValues

  constructor(
    status: NodeStatus,
    readonly unit: string,
  ) {
    this.#values = new StatusValues(status)
  }

  get sections(): Section[] {
    return toStatusSections(this.#values, this.unit)
  }

  get object(): Term {
    return toStatusObject(this.#values)
  }

  get term(): Term {
    return toStatusTerm(this.#values)
  }

  get gaps(): string[] {
    return this.#values.gaps
  }
}
