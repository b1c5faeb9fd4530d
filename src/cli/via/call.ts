import type {ConnectionFlags} from '../../config/options.js'
import {resolveViaSettings} from '../../config/via.js'
import {fillTemplate} from '../../config/via_template.js'
import {ConfigError, ToolError} from '../../lib/errors.js'
import {redactArgv} from '../../lib/redact.js'
import type {Context} from '../../output/context.js'
import type {Invocation} from '../parser/invocation.js'
import {originalOf} from '../parser/tools.js'
import {type ToolWords, writeWords} from './args.js'

/** How to run a command with the node's own tool (--via). */
export interface NodeCall extends ToolWords {
  /** The setting that says how to reach the tool, such as `--via`. */
  source: string
  /** Why the tool does it, as the end of a sentence. */
  why: string
}

interface Options {
  invocation: Invocation
  flags: ConnectionFlags & {formatter?: string | undefined}
  /** Index of the argument that is a secret, or -1. */
  secretAt: number
  /** Why the management API cannot do it, as the end of a sentence; missing if it can. */
  reason: string | undefined
}

/** @throws ToolError if no setting says how to reach the tool, or if it cannot do the command */
export async function planCall(context: Context, {invocation, flags, secretAt, reason}: Options): Promise<NodeCall> {
  const {topic, name} = invocation
  const tool = originalOf(topic)
  const via = await resolveViaSettings(flags, context)
  if (!via) {
    if (reason === undefined) throw new ConfigError('--via-always needs --via, RMQCTL_VIA or via of a profile.')
    throw new ToolError(
      `${name} needs the node's own ${tool}, since ${reason}: to reach it set --via, RMQCTL_VIA or via of a profile, for example --via 'ssh {host} {command}'.`,
      'unavailable',
    )
  }
  const formatter = flags.formatter?.toLowerCase()
  if (formatter === 'yaml' || formatter === 'markdown')
    throw new ToolError(`${tool} has no formatter '${formatter}'.`, 'usage')
  const {words, shown, stdin} = writeWords(invocation, secretAt, via)
  const filled = {
    words: fillTemplate(via.template, via.placeholders, words),
    shown: fillTemplate(redactArgv(via.template), via.placeholders, shown),
    source: via.source,
    why: reason === undefined ? 'as --via-always asks' : `since ${reason}`,
  }
  return stdin === undefined ? filled : {...filled, stdin}
}
