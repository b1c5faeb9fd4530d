/** The parts of a broker's definitions that the workload of reads and writes checks. */
export interface ExportedDefinitions {
  users: {name: string; tags: string[]}[]
  vhosts: {name: string}[]
  permissions: {user: string}[]
  global_parameters: {name: string}[]
}

/** A unique write, with a predicate that finds its effect in the definitions. */
export interface WorkloadWrite {
  args: string[]
  isApplied: (definitions: ExportedDefinitions) => boolean
}

/** The errors of one read and one write, and the predicate of that write. */
export interface IterationResult {
  readError: string | undefined
  writeError: string | undefined
  isApplied: WorkloadWrite['isApplied']
}

export const isWriteRequest = (request: string) => !request.startsWith('GET ')
export const unknownOutcomePattern =
  / was sent but got no response, so it may have taken effect\. Check list_\w+ before you retry\.$/

/** Lists the users that the workload modifies or deletes. */
export const listWorkloadUsers = (iterationCount: number) =>
  Array.from({length: iterationCount}, (_, index) => [`failover ${index}`, `leaving ${index}`]).flat()

const readCommands = ['list_vhosts', 'list_users', 'list_permissions', 'list_global_parameters']

export const createReadArgs = (index: number) => ['-q', readCommands[index % readCommands.length] ?? '']

/** Returns a write that modifies an existing user or creates a unique object. */
export function createWrite(index: number): WorkloadWrite {
  const name = `failover ${index}`
  // A virtual host is the slowest object to create.
  if (index % 20 === 0) {
    return {args: ['-q', 'add_vhost', name], isApplied: ({vhosts}) => vhosts.some((vhost) => vhost.name === name)}
  }
  const writes: WorkloadWrite[] = [
    {args: ['-q', 'set_global_parameter', name, '1'], isApplied: hasParameter(name)},
    {args: ['-q', 'set_user_tags', name, 'moved'], isApplied: hasTag(name, 'moved')},
    {
      args: ['-q', 'set_permissions', name, '', '', '.*'],
      isApplied: ({permissions}) => permissions.some(({user}) => user === name),
    },
    {
      args: ['-q', 'delete_user', `leaving ${index}`],
      isApplied: (definitions) => !hasUser(`leaving ${index}`)(definitions),
    },
    {args: ['-q', 'add_user', `coming ${index}`, `s3cret ${index}`], isApplied: hasUser(`coming ${index}`)},
  ]
  return writes[index % writes.length] as WorkloadWrite
}

const hasUser =
  (name: string) =>
  ({users}: ExportedDefinitions) =>
    users.some((user) => user.name === name)

export const hasParameter = (name: string) => (definitions: ExportedDefinitions) =>
  definitions.global_parameters.some((parameter) => parameter.name === name)

export const hasTag = (name: string, tag: string) => (definitions: ExportedDefinitions) =>
  definitions.users.some((user) => user.name === name && user.tags.includes(tag))

/**
 * Lists what went wrong in a run of the workload.
 *
 * @param succeededRequests all write requests for which a node reported success
 */
export const findViolations = (
  iterations: IterationResult[],
  succeededRequests: string[],
  definitions: ExportedDefinitions,
) => ({
  lostReads: iterations.flatMap(({readError}) => readError ?? []),
  doubled: succeededRequests.filter((request, index) => succeededRequests.indexOf(request) !== index),
  lost: iterations.filter(({writeError, isApplied}) => writeError === undefined && !isApplied(definitions)),
  failed: iterations.flatMap(({writeError}) => writeError ?? []),
})
