import type {Cluster} from '../cluster.js'
import type {Rule} from '../finding.js'
import {manyChannels, manyConnections, stuck} from './clients.js'
import {linkDown, shovelDown} from './links.js'
import {alarm, fileDescriptors, nodeDown, partition} from './nodes.js'
import {unusedPolicy} from './policies.js'
import {growing, noConsumer, queueDown, queueFull} from './queues.js'
import {deadLetters, unroutable} from './routing.js'

/** What can be wrong in a running cluster, the worst first. */
export const healthRules: readonly Rule<Cluster>[] = [
  alarm,
  nodeDown,
  partition,
  queueDown,
  unroutable,
  deadLetters,
  stuck,
  shovelDown,
  linkDown,
  queueFull,
  growing,
  fileDescriptors,
  manyConnections,
  manyChannels,
  noConsumer,
  unusedPolicy,
]

/** What can be wrong with a single queue. */
export const queueRules: readonly Rule<Cluster>[] = [queueDown, stuck, deadLetters, queueFull, growing, noConsumer]
