import {noRights} from '../../client/api/permissions/grant.ts'
import * as permissions from '../../client/api/permissions/index.ts'
import {isLeftoverEntry, listLeftoverUsers} from '../../client/api/permissions/leftovers.ts'
import {listHiddenVhosts} from '../../client/api/session/access.ts'
import * as session from '../../client/api/session/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {listIfVisible, type Snapshot} from '../snapshot/snapshot.ts'
import {type DiagnosticRule, type Finding, runRules, vhostSubject} from './finding.ts'

interface HiddenContents {
  vhosts: readonly string[]
  subject: string
  advice: string
  /** The user for whom an entry without rights is the cure. */
  grantee?: string
}

export const accessRules = {
  leftover: {
    name: 'leftover-permissions',
    category: 'leak',
    find: (grants) =>
      grants.map(({vhost, user}) => ({
        objects: [{kind: 'user', vhost, name: user}],
        message: 'still has the temporary permissions of an rmqctl command that was killed',
        command: ['clear_permissions', '-p', vhost, '--', user],
      })),
  } satisfies DiagnosticRule<readonly permissions.Grant[]>,
  leftoverUser: {
    name: 'leftover-user',
    category: 'leak',
    find: (names) =>
      names.map((name) => ({
        objects: [{kind: 'user', name}],
        message: 'is the temporary user of an rmqctl command that was killed',
        command: ['delete_user', name],
      })),
  } satisfies DiagnosticRule<readonly string[]>,
  unchecked: {
    name: 'unchecked-vhost',
    category: 'unknown',
    find: ({vhosts, subject, advice, grantee}) =>
      vhosts.map((vhost) => ({
        objects: [vhostSubject(vhost)],
        message: `has ${subject} that were not checked, because the user has no permissions in it: ${advice}`,
        ...(grantee !== undefined && {command: ['set_permissions', '-p', vhost, '--', grantee, ...noRights]}),
      })),
  } satisfies DiagnosticRule<HiddenContents>,
}

/**
 * Finds the temporary users and permissions that killed commands have left, and the virtual hosts that `doctor` cannot check.
 *
 * @param vhost defaults to all
 */
export async function checkAccess(
  client: HttpClient,
  vhost: string | undefined,
  {shovels, checkedVhosts}: {shovels: Snapshot['shovels']; checkedVhosts: ReadonlySet<string>},
): Promise<Finding[]> {
  const caller = await session.whoami(client)
  const external = (await session.isExternal(client))
    ? {advice: 'grant access in its authorisation backend'}
    : undefined
  if (!session.isAdministrator(caller)) {
    const vhosts = vhost === undefined ? await listHiddenVhosts(client, checkedVhosts) : []
    const cure = external ?? {advice: 'an entry without rights is enough', grantee: caller.name}
    return runRules([accessRules.unchecked], {vhosts, subject: 'queues and shovels', ...cure})
  }
  const request = vhost === undefined ? permissions.list(client) : permissions.listInVhost(client, vhost)
  const [entries, leftoverUsers] = await Promise.all([
    listIfVisible('permissions', request, []),
    listIfVisible('users', listLeftoverUsers(client), []),
  ])
  const leftovers = entries.filter((entry) => isLeftoverEntry(client, entry))
  const vhosts = new Set(shovels.flatMap((shovel) => (shovel.state === 'hidden' && shovel.vhost) || []))
  return [
    ...runRules([accessRules.leftover], leftovers),
    ...runRules([accessRules.leftoverUser], leftoverUsers),
    ...runRules([accessRules.unchecked], {
      vhosts: [...vhosts],
      subject: 'shovels',
      advice: session.noTemporaryUserReason,
      ...external,
    }),
  ]
}
