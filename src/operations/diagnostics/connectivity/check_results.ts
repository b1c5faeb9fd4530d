import {ToolError} from '../../../lib/errors.js'

/** The result of one check. */
export interface Verdict {
  check:
    | 'config'
    | 'name'
    | 'tcp'
    | 'tls'
    | 'chain'
    | 'names'
    | 'expiry'
    | 'http'
    | 'release'
    | 'clock'
    | 'path'
    | 'user'
    | 'vhost'
    | 'statistics'
    | 'node'
  verdict: 'ok' | 'warning' | 'failed'
  /** What the check found. */
  detail: string
  /** What to do next; empty if there is nothing to do. */
  next: string
  /** Whether the check failed because the broker refuses the user. */
  isRefusal?: boolean
}

type Check = Verdict['check']

export const ok = (check: Check, detail: string, next = ''): Verdict => ({check, verdict: 'ok', detail, next})
export const warning = (check: Check, detail: string, next: string): Verdict => ({
  check,
  verdict: 'warning',
  detail,
  next,
})
export const failed = (check: Check, detail: string, next: string): Verdict => ({
  check,
  verdict: 'failed',
  detail,
  next,
})

/** Splits `what was found: what to do next` at the colon. */
export function fromSentence(check: Check, sentence: string, make = warning): Verdict {
  const [, detail = sentence, next = ''] = /^(.*?): (.*)$/s.exec(sentence) ?? []
  return make(check, detail, next)
}

/** @throws the error itself if it is not a ToolError */
export function fromError(check: Check, error: unknown): Verdict {
  if (!(error instanceof ToolError)) throw error
  return {...fromSentence(check, error.message, failed), ...(error.exit === 'noPermission' && {isRefusal: true})}
}
