import {findMisspelled} from '../lib/spelling.ts'

/**
 * The tags that RabbitMQ interprets. It stores any other without complaint.
 *
 * @see https://www.rabbitmq.com/docs/management#permissions
 */
export const userTags = ['administrator', 'monitoring', 'policymaker', 'management', 'impersonator', 'protected']

const guessedTags = new Map([
  ['admin', 'administrator'],
  ['administration', 'administrator'],
  ['monitor', 'monitoring'],
  ['manage', 'management'],
  ['mgmt', 'management'],
])

/**
 * Finds user tags that look like mistakes for RabbitMQ's own, such as `admin`, `Monitoring`, or several tags in one string.
 * A tag is not reported if the user also has the correct one, such as `administrator` next to `admin`.
 */
export function findMistakenTags(tags: readonly string[]): {tag: string; intended: string}[] {
  return tags.flatMap((tag) => {
    const words = tag.toLowerCase().match(/[^\s,[\]]+/g) ?? []
    const matches = words.flatMap((word) => guessedTags.get(word) ?? findMisspelled(word, userTags) ?? [])
    const isMistaken = matches.length === words.length && matches.some((match) => !tags.includes(match))
    return isMistaken ? [{tag, intended: matches.join(' ')}] : []
  })
}

/** Returns a "Did you mean" note for each user tag that looks like a mistake, such as `admin` for `administrator`. */
export const describeMistakenTags = (username: string, tags: readonly string[]): string[] =>
  findMistakenTags(tags).map(
    ({tag, intended}) =>
      `Note: the tag '${tag}' of user '${username}' has no meaning in RabbitMQ. Did you mean ${intended.includes(' ') ? 'the separate tags ' : ''}${intended}?`,
  )
