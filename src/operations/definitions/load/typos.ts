import leven from 'leven'

import {isObject, type JsonObject} from '../../../lib/json.js'
import type {Kind} from '../kinds/kind.js'
import {exchangeTypes, policySettings, queueArguments, queueTypes, userTags} from '../kinds/known_settings.js'

/**
 * Finds values that closely resemble ones that RabbitMQ knows, such as `max-lenght`, and returns a clause for each.
 * Plugins add their own values, so these are warnings, not errors.
 */
export function findTypos({name}: Pick<Kind, 'name'>, item: JsonObject): string[] {
  const findNearMatches = (values: readonly unknown[], knownValues: readonly string[]) =>
    values.flatMap((value) => {
      const isSimilar = (candidate: string) =>
        leven(candidate, String(value)) <= 2 || (candidate === 'administrator' && value === 'admin')
      const suggestion = knownValues.includes(String(value)) ? undefined : knownValues.find(isSimilar)
      return suggestion ? [`${value} looks like ${suggestion}`] : []
    })
  const keys = (value: unknown) => (isObject(value) ? Object.keys(value) : [])
  if (name === 'queue')
    return [
      ...findNearMatches([item.type ?? 'classic'], queueTypes),
      ...findNearMatches(keys(item.arguments), keys(queueArguments)),
    ]
  if (name === 'exchange') return findNearMatches([item.type], exchangeTypes)
  if (name === 'user') return findNearMatches((item.tags as string[] | undefined) ?? [], userTags)
  return name.endsWith('policy') ? findNearMatches(keys(item.definition), keys(policySettings)) : []
}
