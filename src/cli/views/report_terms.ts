import type {Listener} from '../../client/api/cluster.ts'
import type {NodeAlarm} from '../../client/api/nodes/index.ts'
import {parseAddress} from '../../lib/erlang/address.ts'
import {atom, atomPairs, type Term, Tuple, termMap} from '../../lib/erlang/term.ts'

export const toAlarmMap = (alarm: NodeAlarm): Term => termMap({...alarm, type: 'resource_limit'})

export const toAlarmTuple = ({node, resource}: NodeAlarm): Term =>
  new Tuple(['resource_limit', resource, node].map(atom))

/** Builds RabbitMQ's `listener` record, without the host name and options, which the API does not fully report. */
export const toListenerTuple = ({node, protocol, ip_address, port}: Listener): Term =>
  new Tuple([atom('listener'), atom(node), atom(protocol), [], parseAddress(ip_address), port, []])

/** Creates a property list of the fields that have a value. */
export const toProplist = (fields: Record<string, Term | undefined>): Term =>
  atomPairs(Object.entries(fields).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])))
