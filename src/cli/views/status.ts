import type {NodeStatus} from '../../client/api/status.js'
import type {Term} from '../../lib/erlang/term.js'
import type {Section} from '../../output/sections.js'
import {toStatusSections} from './status/sections.js'
import {toStatusObject, toStatusTerm} from './status/term.js'
import {listUnreported, toStatusValues} from './status/values.js'

type StatusReport = {sections: Section[]; object: Term; term: Term; unreported: string[]}

/** Returns the output of `status` as text sections, as a JSON object and as an Erlang term. */
export function toStatusReport(status: NodeStatus, unit: string): StatusReport {
  const values = toStatusValues(status)
  return {
    sections: toStatusSections(values, unit),
    object: toStatusObject(values),
    term: toStatusTerm(values),
    unreported: listUnreported(values),
  }
}
