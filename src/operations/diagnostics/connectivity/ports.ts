import {probePort} from './network.js'

/**
 * Connects to the port of each listener in turn.
 *
 * @param timeoutMs the total timeout for all ports
 * @param log receives a line for each attempt and each failure
 * @returns the listeners that cannot be reached
 */
export async function findUnreachableListeners<L extends {port: number}>(
  host: string,
  listeners: readonly L[],
  timeoutMs: number,
  log: (line: string) => void,
): Promise<L[]> {
  const failures: L[] = []
  for (const listener of listeners) {
    const address = `${host}:${listener.port}`
    log(`Will connect to ${address}`)
    const error = await probePort({host, port: listener.port}, timeoutMs / (listeners.length + 1))
    if (!error) continue
    log(`Error connecting to ${address}: ${toErlangReason(error)}`)
    failures.push(listener)
  }
  return failures
}

/** Returns Erlang's name for an error. If the host has several addresses, uses the error of the first one. */
function toErlangReason(error: NodeJS.ErrnoException): string {
  const [first = error] = error instanceof AggregateError ? error.errors : []
  return erlangReasons[first.code] ?? first.code?.toLowerCase() ?? first.message
}

/** Erlang's names for Node.js error codes, where they differ. */
const erlangReasons: Readonly<Record<string, string>> = {ENOTFOUND: 'nxdomain', EAI_AGAIN: 'nxdomain'}
