import type {Invocation} from '../../parser/invocation.ts'

/** The profiles that a command line or RMQCTL_PROFILE names, as they were typed. */
export function getRequestedProfiles(
  {options}: Pick<Invocation, 'options'>,
  env: NodeJS.ProcessEnv,
): readonly string[] {
  const values = options.get('profile')
  return Array.isArray(values) ? values : (env.RMQCTL_PROFILE?.split(',') ?? [])
}

export const selectsSeveralProfiles = (patterns: readonly string[]): boolean =>
  patterns.length > 1 || (patterns[0] !== undefined && /[*?]|^!/.test(patterns[0]))
