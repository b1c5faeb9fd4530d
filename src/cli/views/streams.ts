import type {StreamClient} from '../../client/api/streams/index.ts'
import {column, fromAtoms, pidColumn} from '../../output/columns.ts'

/** The columns that the lists of stream publishers and stream consumers share. */
export const streamColumns = {
  stream: column<StreamClient>(['queue.name'], ({queue}) => queue.name),
  node: column<StreamClient>(['connection_details.node'], ({connection_details: {node}}) => fromAtoms(node)),
  'connection_details.name': column<StreamClient>(['connection_details.name'], (item) => item.connection_details.name),
  connection_pid: pidColumn<StreamClient>(['connection_details.node'], ({connection_details: {node}}) => node),
}
