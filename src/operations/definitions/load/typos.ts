import distance from 'talisman/metrics/damerau-levenshtein'

import {isObject, type JsonObject} from '../../../lib/json.js'
import type {Kind} from '../kinds/kind.js'
import {exchangeTypes, policySettings, queueArguments, queueTypes, userTags} from '../kinds/known_settings.js'

/**
 * Words that are nearly those that RabbitMQ knows, such as `max-lenght`. Plugins add words of their own, so that these are no
 * mistakes for certain.
 */
export function findTypos({name}: Kind, item: JsonObject): string[] {
  const near = (words: readonly unknown[], known: readonly string[]) =>
    words.flatMap((word) => {
      const isNear = (each: string) =>
        distance(each, String(word)) <= 2 || (each === 'administrator' && word === 'admin')
      const meant = known.includes(String(word)) ? undefined : known.find(isNear)
      return meant ? [`${word} looks like ${meant}`] : []
    })
  const keys = (value: unknown) => (isObject(value) ? Object.keys(value) : [])
  if (name === 'queue')
    return [...near([item.type ?? 'classic'], queueTypes), ...near(keys(item.arguments), keys(queueArguments))]
  if (name === 'exchange') return near([item.type], exchangeTypes)
  if (name === 'user') return near((item.tags as string[] | undefined) ?? [], userTags)
  return name.endsWith('policy') ? near(keys(item.definition), keys(policySettings)) : []
}
