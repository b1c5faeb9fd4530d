import type {Invocation} from '../../parser/invocation.js'

/** The profiles that a command line or RMQCTL_PROFILE names, as they were typed. */
export function askedProfiles({options}: Pick<Invocation, 'options'>, env: NodeJS.ProcessEnv): readonly string[] {
  const given = options.get('profile')
  return Array.isArray(given) ? given : (env.RMQCTL_PROFILE?.split(',') ?? [])
}

/** Whether they stand for several clusters. */
export const areSeveral = (asked: readonly string[]): boolean =>
  asked.length > 1 || (asked[0] !== undefined && /[*?]|^!/.test(asked[0]))
