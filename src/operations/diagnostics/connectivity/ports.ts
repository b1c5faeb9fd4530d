import {tryToConnect} from './network.js'

/**
 * Connects to one port after the other.
 *
 * @param timeoutMs the time for all ports together
 * @param tell receives a line for each attempt and each failure
 * @returns the listeners that cannot be reached
 */
export async function findUnreachable<L extends {port: number}>(
  host: string,
  listeners: readonly L[],
  timeoutMs: number,
  tell: (line: string) => void,
): Promise<L[]> {
  const failures: L[] = []
  for (const listener of listeners) {
    const address = `${host}:${listener.port}`
    tell(`Will connect to ${address}`)
    const error = await tryToConnect({host, port: listener.port}, timeoutMs / (listeners.length + 1))
    if (!error) continue
    tell(`Error connecting to ${address}: ${getErlangReason(error)}`)
    failures.push(listener)
  }
  return failures
}

/** Names the error as Erlang does. If a host has several addresses, the error of the first one counts. */
function getErlangReason(error: NodeJS.ErrnoException): string {
  const [first = error] = error instanceof AggregateError ? error.errors : []
  return names[first.code] ?? first.code?.toLowerCase() ?? first.message
}

/** Erlang's names for errors of Node.js, where they differ. */
const names: Readonly<Record<string, string>> = {ENOTFOUND: 'nxdomain', EAI_AGAIN: 'nxdomain', ETIMEDOUT: 'etimedout'}
