/** The settings of shovels and federation upstreams that have a fixed set of values. */
export const linkChoices = {
  'ack-mode': ['on-confirm', 'on-publish', 'no-ack'],
  'queue-type': ['classic', 'quorum'],
  'resource-cleanup-mode': ['default', 'never'],
}
