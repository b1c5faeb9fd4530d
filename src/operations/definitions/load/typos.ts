import leven from 'leven'

import {isObject, type JsonObject} from '../../../lib/json.js'
import {findMistakenTags} from '../../../model/user_tags.js'
import type {Kind} from '../kinds/kind.js'
import {exchangeTypes, policySettings, queueArguments, queueTypes} from '../kinds/known_settings.js'

/**
 * Finds values that closely resemble ones that RabbitMQ knows, such as `max-lenght`, and returns a clause for each.
 * Plugins add their own values, so these are warnings, not errors.
 */
export function findTypos({name}: Pick<Kind, 'name'>, item: JsonObject): string[] {
  const findNearMatches = (values: readonly unknown[], knownValues: readonly string[]) =>
    values.flatMap((value) => {
      const isSimilar = (candidate: string) => leven(candidate, String(value)) <= 2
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
  if (name === 'user')
    return findMistakenTags((item.tags as string[] | undefined) ?? []).map(
      ({tag, intended}) => `${tag} looks like ${intended}`,
    )
  return name.endsWith('policy') ? findNearMatches(keys(item.definition), keys(policySettings)) : []
}
