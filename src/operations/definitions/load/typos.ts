import type {Json, JsonObject} from '../../../lib/json.ts'
import {findMistakenTags} from '../../../model/user_tags.ts'
import type {Kind} from '../kinds/kind.ts'
import {
  describeArgumentAsKey,
  exchangeTypes,
  findIntendedName,
  policySettings,
  queueArguments,
  queueTypes,
  settingsByComponent,
} from '../kinds/known_settings.ts'
import {toMap} from '../kinds/values.ts'

const [argumentNames, policyKeys] = [Object.keys(queueArguments), Object.keys(policySettings)]

/**
 * Finds values that closely resemble ones that RabbitMQ knows, such as `max-lenght`, and unknown keys where the broker rejects
 * them, and returns a clause for each. Plugins add their own values, so these are warnings, not errors.
 */
export function findTypos({name}: Pick<Kind, 'name'>, item: JsonObject): string[] {
  const keysOf = (value: Json | undefined) => Object.keys(toMap(value))
  if (name === 'queue')
    return [
      ...findNearMatches([String(item.type ?? 'classic')], queueTypes),
      ...findNearMatches(keysOf(item.arguments), argumentNames),
    ]
  if (name === 'exchange') return findNearMatches([String(item.type)], exchangeTypes)
  if (name === 'user')
    return findMistakenTags((item.tags as string[] | undefined) ?? []).map(
      ({tag, intended}) => `${tag} looks like ${intended}`,
    )
  if (name.endsWith('policy')) return findUnknownKeys(keysOf(item.definition), policyKeys, describeArgumentAsKey)
  const linkSchema = settingsByComponent.get(String(item.component))
  return linkSchema ? findUnknownKeys(keysOf(item.value), Object.keys(linkSchema.properties)) : []
}

const findNearMatches = (names: readonly string[], knownNames: readonly string[]): string[] =>
  names.flatMap((name) => {
    const intended = findIntendedName(name, knownNames)
    return intended ? `${name} looks like ${intended}` : []
  })

const findUnknownKeys = (
  keys: readonly string[],
  knownKeys: readonly string[],
  describe?: (key: string) => string | undefined,
): string[] =>
  keys
    .filter((key) => !knownKeys.includes(key))
    .map(
      (key) =>
        describe?.(key) ??
        findNearMatches([key], knownKeys)[0] ??
        `${key} is unknown: the broker rejects it, unless a plugin adds it`,
    )
