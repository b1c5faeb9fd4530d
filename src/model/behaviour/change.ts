/** One way in which a queue behaves differently after it has been replaced or migrated, or under a new default type. */
export interface BehaviourChange {
  /** A key of `EffectiveSettings`, or the name of a feature, such as `global-qos`. */
  feature: string
  /**
   * - `clients`: clients stop working correctly. Requires `--ignore-clients`.
   * - `notice`: any other difference.
   */
  impact: 'clients' | 'notice'
  /** A clause that is true for one queue and for several. */
  message: string
}
