import {NothingChanged, ToolError} from '../../../lib/errors.ts'
import {isSameJson, type JsonObject, omitFields, toCanonicalJson} from '../../../lib/json.ts'
import {parseUserJson} from '../../../lib/user_json.ts'
import {toRiskKey} from '../../../model/risks/risk.ts'
import type {Comparison} from '../plan/comparison.ts'
import {toPlanJson} from '../report/report.ts'

/**
 * Parses the output of `diff --json`.
 *
 * @throws ToolError (65) if the text is not a plan
 */
export async function parseReviewedPlan(json: string): Promise<JsonObject> {
  try {
    const reviewed = (await parseUserJson(json)) as JsonObject
    if (reviewed.format !== 1 || !Array.isArray(reviewed.changes)) throw new SyntaxError()
    // This throws for a list whose items are not objects.
    listRisks(reviewed)
    return reviewed
  } catch {
    throw new ToolError('the --expect file is not a plan: create one with diff --json.', 'dataError')
  }
}

/**
 * Checks that a plan matches the reviewed one. Counts may have changed, and risks may have disappeared.
 *
 * @throws ToolError (2) if the plans differ otherwise
 */
export function assertExpectedPlan(expected: JsonObject, {cluster, plan}: Comparison): void {
  const actual = toPlanJson({cluster, plan, missingFlags: []})
  // `outage` is compared, so that a plan that was reviewed as preserving a queue's messages cannot discard them.
  const isSamePlan = isSameJson(toComparablePlan(expected), toComparablePlan(actual))
  const reviewedRisks = new Set(listRisks(expected))
  const hasNewRisk = listRisks(actual).some((risk) => !reviewedRisks.has(risk))
  if (isSamePlan && !hasNewRisk) return
  throw new NothingChanged('the plan differs from the --expect file. Run diff to see it.')
}

/** Returns a key for each risk and each client-breaking change in a JSON plan. */
const listRisks = ({changes, losses = []}: JsonObject): string[] => [
  ...(losses as JsonObject[]).map(toRiskKey),
  ...(changes as JsonObject[]).flatMap(({vhost = '', name = '', behaviour = []}) =>
    (behaviour as JsonObject[])
      .filter(({impact}) => impact !== 'notice')
      .map(({feature = ''}) => toCanonicalJson([vhost, name, feature])),
  ),
]

const toComparablePlan = ({cluster, changes, recoveries = []}: JsonObject): JsonObject => ({
  recoveries,
  cluster: cluster ?? '',
  // The plan may have been made by another user, who would have been the grantee.
  changes: (changes as JsonObject[]).map((change) => ({
    ...omitFields(change, ['messages', 'consumers', 'queues', 'bindings', 'needs', 'behaviour', 'disconnects']),
    grantee: 'grantee' in change,
  })),
})
