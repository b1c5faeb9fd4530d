import type {NodeStatus} from '../../client/api/status.js'
import type {Term} from '../../lib/erlang/term.js'
import type {Section} from '../../output/sections.js'
import {toStatusSections} from './status/sections.js'
import {toStatusObject, toStatusTerm} from './status/term.js'
import {listUnreported, type StatusValues, toStatusValues} from './status/values.js'

/** The output of `status` as text sections, as a JSON object and as an Erlang term. */
export class StatusReport {
  readonly #values: StatusValues
  readonly unreported: string[]

  constructor(
    status: NodeStatus,
    readonly unit: string,
  ) {
    this.#values = toStatusValues(status)
    this.unreported = listUnreported(this.#values)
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
}
