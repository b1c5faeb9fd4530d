/** The data that a loop of reads and changes needs from the definitions of a broker. */
export interface Definitions {
  users: {name: string; tags: string[]}[]
  vhosts: {name: string}[]
  permissions: {user: string}[]
  global_parameters: {name: string}[]
}

/** A change that nobody else makes, with a function that looks for its result in the definitions. */
export interface Change {
  args: string[]
  isIn: (definitions: Definitions) => boolean
}

/** The errors of one read and one change, and the change itself. */
export interface Turn {
  readTrouble: string | undefined
  trouble: string | undefined
  isIn: Change['isIn']
}

export const isChange = (request: string) => !request.startsWith('GET ')
export const isDoubt = / was sent but not answered, so it may have taken effect\. Check list_\w+ before you retry\.$/

/** The users that the loop changes or deletes. */
export const usersOf = (turns: number) =>
  Array.from({length: turns}, (_, number) => [`failover ${number}`, `leaving ${number}`]).flat()

const reads = ['list_vhosts', 'list_users', 'list_permissions', 'list_global_parameters']

export const readOf = (number: number) => ['-q', reads[number % reads.length] ?? '']

/** Changes an existing user, or creates an object of its own. */
export function changeOf(number: number): Change {
  const name = `failover ${number}`
  // A virtual host is the slowest object to create.
  if (number % 20 === 0) {
    return {args: ['-q', 'add_vhost', name], isIn: ({vhosts}) => vhosts.some((vhost) => vhost.name === name)}
  }
  const changes: Change[] = [
    {args: ['-q', 'set_global_parameter', name, '1'], isIn: hasParameter(name)},
    {args: ['-q', 'set_user_tags', name, 'moved'], isIn: hasTag(name, 'moved')},
    {
      args: ['-q', 'set_permissions', name, '', '', '.*'],
      isIn: ({permissions}) => permissions.some(({user}) => user === name),
    },
    {args: ['-q', 'delete_user', `leaving ${number}`], isIn: (all) => !hasUser(`leaving ${number}`)(all)},
    {args: ['-q', 'add_user', `coming ${number}`, `s3cret ${number}`], isIn: hasUser(`coming ${number}`)},
  ]
  return changes[number % changes.length] as Change
}

const hasUser =
  (name: string) =>
  ({users}: Definitions) =>
    users.some((user) => user.name === name)

export const hasParameter = (name: string) => (definitions: Definitions) =>
  definitions.global_parameters.some((parameter) => parameter.name === name)

export const hasTag = (name: string, tag: string) => (definitions: Definitions) =>
  definitions.users.some((user) => user.name === name && user.tags.includes(tag))

/**
 * Lists what went wrong in a loop.
 *
 * @param answered all changes for which a node has reported success
 */
export const judge = (turns: Turn[], answered: string[], definitions: Definitions) => ({
  lostReads: turns.flatMap(({readTrouble}) => readTrouble ?? []),
  doubled: answered.filter((request, index) => answered.indexOf(request) !== index),
  lost: turns.filter(({trouble, isIn}) => trouble === undefined && !isIn(definitions)),
  failed: turns.flatMap(({trouble}) => trouble ?? []),
})
