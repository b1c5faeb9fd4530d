/** One way in which a queue behaves differently after it has been replaced or migrated. */
export interface BehaviourChange {
  /** A key of `EffectiveSettings`, or the name of a feature, such as `global-qos`. */
  feature: string
  /**
   * - `loss`: messages that the queue used to keep may be lost. Requires `--allow-data-loss`.
   * - `clients`: connected clients stop working correctly. Requires `--ignore-clients`.
   * - `notice`: any other difference.
   */
  impact: 'loss' | 'clients' | 'notice'
  /** A clause that is true for one queue and for several. */
  message: string
}
