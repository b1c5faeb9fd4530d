import {checkExecutable} from '../../config/executables.ts'
import type {ConnectionFlags} from '../../config/layers.ts'
import {resolveViaSettings} from '../../config/via.ts'
import {
  fillTemplate,
  hasNodePlaceholder,
  nodePlaceholderNames,
  splitTemplate,
  toPlaceholders,
  type ViaTemplate,
} from '../../config/via_template.ts'
import {ConfigError, UsageError} from '../../lib/errors.ts'
import {redactArgv} from '../../lib/redact.ts'
import {shellJoin} from '../../lib/shell_quote.ts'
import type {NodeCommand, NodeCommands} from '../../operations/restart/nodes.ts'
import type {Context} from '../../output/context.ts'
import {whileDelegating} from './delegation.ts'
import {getLocalTool} from './local_tools.ts'
import {runStep} from './run.ts'

/**
 * Parses `rolling_restart --exec`, the template of the command line that restarts one node.
 *
 * @throws UsageError (64) for shell syntax or an unknown placeholder, or if no placeholder names the node
 */
export function parseExecFlag(text: string): ViaTemplate {
  const template = splitTemplate(text, nodePlaceholderNames, (problem) => new UsageError(`--exec ${problem}`))
  if (!hasNodePlaceholder(template))
    throw new UsageError(
      '--exec must contain {node}, {host} or {short_host}, or it would restart the same node each time.',
    )
  return template
}

/**
 * Builds the command lines that restart a node and, with --via, drain and revive it.
 *
 * @param node a full node name
 * @throws ConfigError (78) if the program of --exec or --via is missing, or if `node` has characters that a shell or the
 *   program could misread, such as `;` or a leading `-`
 */
export async function resolveNodeCommands(
  context: Context,
  flags: ConnectionFlags,
  exec: ViaTemplate,
  node: string,
): Promise<NodeCommands> {
  const {env} = context
  const placeholders = toPlaceholders(
    node,
    (part) => new ConfigError(`node ${node} has a ${part} that --exec cannot use.`),
  )
  const toCommand = async (template: ViaTemplate, source: string, args: string[] = []): Promise<NodeCommand> => {
    const [program = ''] = template
    checkExecutable(env, program, program, source)
    const argv = fillTemplate(template, placeholders, args)
    return {
      argv,
      text: shellJoin(fillTemplate(redactArgv(template), placeholders, args)),
      run: (timeoutMs) => runStep(env, argv, source, timeoutMs),
    }
  }
  const restart = await toCommand(exec, '--exec')
  const via = await resolveViaSettings({...flags, node}, context, 'explicit')
  if (!via) return {restart}
  const toViaCommand = async (name: string): Promise<NodeCommand> => {
    const tool = 'rabbitmq-upgrade'
    const args = [name, '--node', node]
    const command = via.isLocal
      ? await toCommand([getLocalTool(env, tool, via.source)], via.source, args)
      : await toCommand(via.template, via.source, [tool, ...args])
    const run = (timeoutMs: number) => whileDelegating(() => runStep(env, command.argv, via.source, timeoutMs))
    return {...command, run}
  }
  return {restart, drain: await toViaCommand('drain'), revive: await toViaCommand('revive')}
}
