/** One way in which a queue behaves differently after it has been replaced or migrated, or under a new default type. */
export interface BehaviourChange {
  /** The setting or feature that changes: a policy key such as `max-length`, or a name such as `global-qos`. */
  feature: string
  /**
   * How serious the change is:
   *
   * - `clients`: clients stop working correctly. Requires `--ignore-clients`.
   * - `notice`: any other difference.
   */
  impact: 'clients' | 'notice'
  /**
   * Describes the change, such as `messages are no longer replicated`. The wording must suit both one queue and a group
   * of queues.
   */
  message: string
}
