import {TemporaryAccess} from '../client/api/permissions/temporary.ts'
import {type ChangeCheck, HttpClient} from '../client/http/client.ts'
import {DryRunEnd} from '../client/http/guards.ts'
import type {ClientHooks, ConnectionLimits} from '../client/http/options.ts'
import {redactSecrets} from '../lib/redact.ts'
import type {Context} from '../output/context.ts'
import type {Io} from '../output/io.ts'
import {isDryRunSet} from './layers.ts'
import type {Settings} from './resolve.ts'

/** Creates a client that reports progress, HTTP traces and warnings on `io`. The caller must close it. */
export function connect(
  {io, env, shutdown}: Context,
  settings: Settings,
  limits?: Partial<ConnectionLimits>,
): HttpClient {
  const {timeout = 10} = settings
  // Node.js cannot cancel a DNS lookup, which takes 10 seconds if no name server responds. The system resolver reads
  // the process environment, not that of the context.
  if (timeout < 10) process.env.RES_OPTIONS ??= `timeout:1 attempts:${timeout}`
  const access = new TemporaryAccess({isDryRun: () => isDryRunSet(env), shutdown, io})
  return HttpClient.connect({...settings, hooks: createHooks(io, settings)}, limits, {
    checkChange: preventLockout,
    access,
  })
}

/** Keeps rmqctl's own user from being locked out as the last administrator. It loads `node:crypto` on demand. */
const preventLockout: ChangeCheck = async (client, request) =>
  /^\/(users\/[^/]+|definitions|all-configuration)$/.test(request.path)
    ? (await import('../client/api/users/lockout.ts')).checkRequest(client, request)
    : undefined

/** Creates hooks that print progress, traces and warnings. In a dry run, they throw DryRunEnd before a write. */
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
