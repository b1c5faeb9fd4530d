import type {NodeStatus} from '../../client/api/status.js'
import type {Term} from '../../lib/erlang/term.js'
import type {Section} from '../../output/sections.js'
import {Facts} from './status/facts.js'
import {statusObject} from './status/object.js'
import {statusSections} from './status/sections.js'
import {statusTerm} from './status/term.js'

/** The output of `status`, in its three forms. */
export class StatusReport {
  readonly #facts: Facts

  constructor(
    status: NodeStatus,
    readonly unit: string,
  ) {
    this.#facts = new Facts(status)
  }

  get sections(): Section[] {
    return statusSections(this.#facts, this.unit)
  }

  get object(): Term {
    return statusObject(this.#facts)
  }

  get term(): Term {
    return statusTerm(this.#facts)
  }

  get gaps(): string[] {
    return this.#facts.gaps
  }
}
