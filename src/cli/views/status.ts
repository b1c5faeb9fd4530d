import type {NodeStatus} from '../../client/api/nodes/status.js'
import type {NodeReport} from './node_report.js'
import {toStatusSections} from './status/sections.js'
import {toStatusObject, toStatusTerm} from './status/term.js'
import {listUnreported, toStatusValues} from './status/values.js'

/** Returns the output of `status` as text sections, as a JSON object and as an Erlang term. */
export function toStatusReport(status: NodeStatus, unit: string): NodeReport {
  const values = toStatusValues(status)
  return {
    sections: toStatusSections(values, unit),
    object: toStatusObject(values),
    term: toStatusTerm(values),
    unreported: listUnreported(values),
  }
}
