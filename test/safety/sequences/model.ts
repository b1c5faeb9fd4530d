import type {Client} from './broker_pair.ts'

/** What the steps need to know to be valid. The expected results come from rabbitmqctl, not from the model. */
export interface Model {
  vhosts: Map<string, VhostModel>
  hasAlarm: boolean
}

export interface VhostModel {
  /** Each name starts with the type of the queue. */
  queues: Set<string>
  clients: Client[]
}

export const vhostNames = ['/', 'ä b']
export const usernames = ['alice', 'ü/x']
export const passwords = ['s3cret', 'hunter2']
export const queueNames = ['classic.a', 'classic.b', 'classic é', 'quorum.a']
export const typeOf = (queue: string) => (queue.startsWith('quorum') ? 'quorum' : 'classic')
