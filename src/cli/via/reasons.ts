/** Reasons why only a node's own tool can do something. Each is the end of a sentence. */

export const code = 'it runs code in the node, which the management API cannot do'
export const disk = "it reads or writes files on the node's machine"
export const follow = 'it follows the node until it is stopped, and the management API only answers single requests'
export const listeners = 'the management API has no request for it, and is itself one of the listeners'
export const maintenance = 'the management API cannot put a node into maintenance mode or take it out'
export const membership = 'the management API is down while a node joins or leaves a cluster'
export const pluginsFile = "the enabled plugins are listed in a file on the node's machine"
export const replicas = 'the management API cannot change the replicas of streams, or of many queues at once'
export const runtime = "only the node's runtime knows it, not the management API"
export const setting = 'the management API cannot change the settings of a running node'
export const signingKeys = 'the management API does not accept OAuth 2 keys; rabbitmq.conf does'
export const within = 'the management API runs in the node that the command starts or stops'
