/** One way in which a queue behaves differently after it has been replaced or migrated, or under a new default type. */
export interface BehaviourChange {
  /** The setting or feature that changes: a policy key such as `max-length`, or a name such as `global-qos`. */
  feature: string
  /** `clients` means that clients stop working correctly, and requires `--ignore-clients`. */
  impact: 'clients' | 'notice'
  /** A text such as `messages are no longer replicated`. It must suit both one queue and a group of queues. */
  message: string
}
