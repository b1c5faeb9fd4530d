/** Reasons why a command needs the node's CLI tool. Each is a clause that completes a sentence. */

export const runsCodeReason = 'it runs code in the node, which the management API cannot do'
export const nodeFilesReason = "it reads or writes files on the node's machine"
export const followsNodeReason =
  'it follows the node until it is stopped, and the management API only answers single requests'
export const listenersReason = 'the management API has no request for it, and is itself one of the listeners'
export const maintenanceReason = 'the management API cannot put a node into maintenance mode or take it out'
export const clusterMembershipReason = 'the management API is down while a node joins or leaves a cluster'
export const pluginsFileReason = "the enabled plugins are listed in a file on the node's machine"
export const replicasReason = 'the management API cannot change the replicas of streams, or of many queues at once'
export const runtimeStateReason = "only the node's runtime knows it, not the management API"
export const nodeSettingReason = 'the management API cannot change the settings of a running node'
export const signingKeysReason = 'the management API does not accept OAuth 2 keys; rabbitmq.conf does'
export const nodeLifecycleReason = 'the management API runs in the node that the command starts or stops'
