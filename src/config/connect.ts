import {type ChangeCheck, HttpClient} from '../client/http/client.js'
import {DryRunEnd} from '../client/http/guards.js'
import type {ClientHooks, ConnectionLimits} from '../client/http/options.js'
import {redactSecrets} from '../lib/redact.js'
import type {Io} from '../output/io.js'
import type {Settings} from './resolve.js'

/** Creates a client that reports progress, HTTP traces and warnings on `io`. The caller must close it. */
export function connect(io: Io, settings: Settings, limits?: Partial<ConnectionLimits>): HttpClient {
  const {timeout = 10} = settings
  // Node.js cannot cancel a DNS lookup, which takes 10 seconds if no name server responds. The system resolver reads
  // the process environment, not that of the context.
  if (timeout < 10) process.env.RES_OPTIONS ??= `timeout:1 attempts:${timeout}`
  return HttpClient.connect({...settings, hooks: createHooks(io, settings)}, limits, preventLockout)
}

/**
 * Checks every request that can change a user, whichever command sends it, so that rmqctl does not lock itself out. The
 * check is loaded on demand, because it needs `node:crypto`.
 */
const preventLockout: ChangeCheck = async (client, request) =>
  /^\/(users\/[^/]+|definitions|all-configuration)$/.test(request.path)
    ? (await import('../client/api/users/lockout.js')).checkRequest(client, request)
    : undefined

/** Creates the hooks that print a client's progress, HTTP traces and warnings, and that end a dry run. */
export const createHooks = (io: Io, {traceHttp, isDryRun}: Settings): ClientHooks => ({
  onRequest: (describe, send) => io.withProgress({kind: 'response', describe}, send),
  onWait: (describe, wait) => io.withProgress({kind: 'wait', describe}, wait),
  onWarning: (warning) => io.warnOnce(`Warning: ${warning}`, io),
  ...(isDryRun && {onWrite: endDryRun}),
  ...(traceHttp && {onResponse: (trace) => io.notify(`${redactSecrets(trace)}\n`)}),
  ...(io.root.stderr.isTTY && {onUnencrypted: (warning) => io.root.warnOnce(`Warning: ${warning}`)}),
})

function endDryRun(): never {
  throw new DryRunEnd()
}
