import {supports} from '../../model/capabilities.js'
import {splitNames} from '../../output/columns.js'

/** A part of rabbitmqctl's report: a command, and the columns to list. */
export interface ReportPart {
  /** The id of the command. */
  id: string
  columns?: string[]
}

/** Formats the warning that a part is missing, entirely or for one virtual host. @param reason a sentence */
export const formatOmissionWarning = ({id}: ReportPart, reason: string, vhost?: string) =>
  `Warning: the report omits ${id}${vhost === undefined ? '' : ` of vhost ${vhost}`}: ${reason}`

/** The parts that only the node's CLI tools can run. */
export const nodeToolParts: ReportPart[] = [{id: 'command_line_arguments'}, {id: 'os_env'}]

export const listNodeParts = (version: string): ReportPart[] => [
  {id: 'status'},
  {id: 'cluster_status'},
  {id: 'environment'},
  {id: 'list_connections', columns: listConnectionColumns(version)},
  {id: 'list_channels', columns: listChannelColumns(version)},
]

export const listVhostParts = (version: string): ReportPart[] => [
  {id: 'list_queues', columns: listQueueColumns(version)},
  {id: 'list_exchanges', columns: splitNames('name type durable auto_delete internal arguments policy')},
  {
    id: 'list_bindings',
    columns: splitNames('source_name source_kind destination_name destination_kind routing_key arguments'),
  },
  {id: 'list_permissions'},
  {id: 'list_policies'},
  {id: 'list_global_parameters'},
  {id: 'list_parameters'},
]

const listQueueColumns = (version: string) =>
  splitNames(
    'name durable auto_delete arguments policy',
    supports(version, 'cliPolicyColumns') ? 'operator_policy effective_policy_definition' : '',
    'pid owner_pid exclusive exclusive_consumer_pid exclusive_consumer_tag messages_ready messages_unacknowledged',
    'messages messages_ready_ram messages_unacknowledged_ram messages_ram messages_persistent message_bytes',
    'message_bytes_ready message_bytes_unacknowledged message_bytes_ram message_bytes_persistent',
    'head_message_timestamp disk_reads disk_writes consumers consumer_utilisation consumer_capacity memory',
    supports(version, 'mirroring') ? 'slave_pids synchronised_slave_pids' : '',
    'state type leader members online',
  )

const listConnectionColumns = (version: string) =>
  splitNames(
    'pid name port host peer_port peer_host ssl ssl_protocol ssl_key_exchange ssl_cipher ssl_hash peer_cert_subject',
    'peer_cert_issuer',
    supports(version, 'cliConnectionIdentity') ? 'peer_cert_serial_number' : '',
    'peer_cert_validity state channels protocol auth_mechanism user vhost',
    supports(version, 'cliConnectionIdentity') ? 'container_id' : '',
    'timeout frame_max channel_max client_properties recv_oct recv_cnt send_oct send_cnt send_pend connected_at',
  )

const listChannelColumns = (version: string) =>
  splitNames(
    'pid connection name number user vhost transactional confirm consumer_count messages_unacknowledged',
    'messages_uncommitted acks_uncommitted messages_unconfirmed prefetch_count',
    supports(version, 'globalPrefetchReport') ? 'global_prefetch_count' : '',
  )
