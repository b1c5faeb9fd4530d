import {ToolError} from '../../../lib/errors.js'
import {canonical, type Json, type JsonObject, parseGiven} from '../../../lib/json.js'
import type {Comparison} from '../plan/comparison.js'
import {planObject} from '../report/report.js'

/**
 * Compares a plan with one that was reviewed. How many messages a queue holds may have changed since.
 * @param reviewed what `diff --formatter json` printed
 * @throws ToolError (2) when the changes are others; (65) when the text is no plan
 */
export async function expectSame(reviewed: string, {cluster, plan}: Comparison): Promise<void> {
  let expected: JsonObject
  try {
    expected = (await parseGiven(reviewed)) as JsonObject
    if (expected.format !== 1 || !Array.isArray(expected.changes)) throw new SyntaxError()
  } catch {
    throw new ToolError('the file of --expect is no plan: make one with diff --formatter json.', 'dataError')
  }
  const same = (one: JsonObject, other: JsonObject) => canonical(essence(one)) === canonical(essence(other))
  const known = new Set(((expected.losses ?? []) as JsonObject[]).map(queueOf))
  const actual = planObject(cluster, plan)
  // `outage` is compared: a plan that kept the messages of a queue must not discard them.
  if (same(expected, actual) && (actual.losses as JsonObject[]).every((loss) => known.has(queueOf(loss)))) return
  throw new ToolError('nothing was changed: the plan differs from the one of --expect. Run diff to see it.', 'differs')
}

const queueOf = ({vhost, name}: JsonObject) => canonical([vhost, name] as Json)

const essence = ({cluster, changes}: JsonObject): JsonObject => ({
  cluster: cluster ?? '',
  changes: (changes as JsonObject[]).map(
    ({messages: _m, consumers: _c, queues: _q, bindings: _b, needs: _n, ...change}) => change,
  ),
})
