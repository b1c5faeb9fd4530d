/**
 * What the cost of a command grows with:
 * - `nothing`: only with the objects that it names
 * - `vhost`: with the other queues, exchanges and bindings of its virtual host
 * - `cluster`: with other virtual hosts, users or connections
 */
export type Growth = 'nothing' | 'vhost' | 'cluster'

interface Exception {
  /** Command IDs. One that is followed by the arguments of a case applies only to that case. */
  commands: string[]
  growth: Growth
  reason: string
  /** The versions to which it applies; by default all. */
  since?: string
  before?: string
}

/** The commands whose cost must grow. The first row that matches applies. */
export const exceptions: readonly Exception[] = []
