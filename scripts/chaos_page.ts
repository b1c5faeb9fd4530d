import {formatSummary, type RoundRecord} from '../test/chaos/report.js'

/** Returns the options of `npm run test:chaos` that planned a round, apart from its number. */
const formatOptions = ({broker, seed, nodeCount, faults, publishRate}: RoundRecord) =>
  `--broker ${broker} --seed ${seed} --nodes ${nodeCount} --rate ${publishRate}${faults.length > 1 ? ' --two-faults' : ''}`

function formatRuns(records: readonly RoundRecord[]): string {
  const listNumbers = (rounds: readonly RoundRecord[]) => rounds.map(({round}) => round).join(', ') || 'None'
  const rows = [...new Set(records.map(formatOptions))].sort().map((options) => {
    const rounds = records.filter((record) => formatOptions(record) === options)
    return `| \`${options}\` | ${listNumbers(rounds)} | ${listNumbers(rounds.filter(({hasPassed}) => !hasPassed))} |`
  })
  return ['| Options | Rounds | Failed |', '| --- | --- | --- |', ...rows].join('\n')
}

/** Returns docs/internals/chaos-results.md for the rounds that ran with `--record`. */
export const chaosPage = (records: readonly RoundRecord[]) => `# Chaos test results

<!-- npm run docs writes this page from test/chaos/results.jsonl: do not edit it -->

These are all rounds that the [chaos suite](chaos-tests.md) has recorded, including those that failed.

${formatSummary(records)}

- A round counts for a fault only if the fault struck while rmqctl ran. It counts for a rate only if its slowest publisher had a median
  of at least 90% of that rate.
- **Lost by rmqctl** counts each loss that the [control virtual host](chaos-tests.md#structure-of-a-round) does not explain.
  **Lost by RabbitMQ** counts the other losses in both virtual hosts.
- **Not counted** is the number of failed rounds that ended before their messages were counted.

## Runs

${formatRuns(records)}

[Defects found](chaos-tests.md#defects-found) explains the rounds that failed. A round that was repeated is listed once for each run.
`
