import {find, type Grant} from '../../client/api/permissions/grant.js'
import {addTemporary, defineTemporary, isTemporary, removeTemporary} from '../../client/api/permissions/temporary.js'
import * as session from '../../client/api/session/index.js'
import type {HttpClient} from '../../client/http/client.js'
import {MissingPermission} from '../../client/http/missing_permission.js'
import {isAddressable} from '../../client/http/path.js'
import {ToolError, UnknownOutcome} from '../../lib/errors.js'
import type {Context} from '../../output/context.js'

/** How often `act` is tried with temporary permissions, which a parallel run may have removed. */
const maxAttempts = 5

/** Time limits in seconds. The removal must also work after --timeout has expired. */
const grantTimeout = 120
const removalTimeout = 10

/**
 * Runs `act` on a queue. rabbitmqctl needs no permissions for that, so in compatibility mode an internal administrator without
 * any in the virtual host gets the one right on that queue meanwhile.
 *
 * @param act must write with the client that it is given, and have no effect if the broker refuses it
 */
export async function withQueueAccess<T>(
  {client, context}: {client: HttpClient; context: Context},
  {vhost, name}: {vhost: string; name: string},
  access: 'configure' | 'read',
  act: (client: HttpClient) => Promise<T>,
): Promise<T> {
  const user = context.io.options.isCompatibilityMode ? await findUserToGrant(client, vhost) : undefined
  if (user === undefined) return act(client)
  const grant = {vhost, user, ...defineTemporary(access, name)}
  for (let attempt = 1; ; attempt++) {
    try {
      return await actWithGrant(client, context, grant, act)
    } catch (error) {
      if (attempt === maxAttempts || !MissingPermission.findInCauses(error)) throw error
    }
  }
}

/** Returns the user's name if it is an internal administrator for whom nobody has set permissions in the virtual host. */
async function findUserToGrant(client: HttpClient, vhost: string): Promise<string | undefined> {
  const user = await session.whoami(client)
  if (!session.isAdministrator(user) || (await session.isExternal(client))) return undefined
  if (![vhost, user.name].every(isAddressable)) return undefined
  const entry = await find(client, vhost, user.name)
  return !entry || isTemporary(entry) ? user.name : undefined
}

async function actWithGrant<T>(
  client: HttpClient,
  {io, shutdown, signal}: Context,
  grant: Grant,
  act: (client: HttpClient) => Promise<T>,
) {
  const warnOfLeftover = (error: unknown) => {
    if (!(error instanceof ToolError)) throw error
    const command = client.formatCommand(['clear_permissions', '-p', grant.vhost, grant.user])
    io.alert(`Warning: temporary permissions may be left: ${error.summary}.`, `To remove them, run: rmqctl ${command}`)
  }
  const remove = async () => {
    const lostGrant = await added.then(() => undefined, UnknownOutcome.findInCauses)
    await removeTemporary(client.withTimeout(removalTimeout), grant).then(
      // After a timeout, the grant may still arrive.
      () => lostGrant?.isSettled === false && warnOfLeftover(lostGrant),
      warnOfLeftover,
    )
  }
  let removal: Promise<void> | undefined
  const removeOnce = () => (removal ??= remove())
  const removeHook = shutdown.addHook(removeOnce)
  // A separate client keeps the grant out of the changes that an interrupted command reports.
  const added = addTemporary(client.withTimeout(Math.min(client.remainingMs / 1000, grantTimeout)), grant, signal)
  try {
    await added
    signal.throwIfAborted()
    // After a signal, the process lives on until the grant is removed.
    return await act(client.withGuard(() => signal.throwIfAborted()))
  } finally {
    await removeOnce()
    removeHook()
    shutdown.reraise()
  }
}
