import type {Command} from './manifest.js'
import type {Tool} from './tools.js'

/** Makes a heading bold on a terminal. */
export type Bold = (heading: string) => string

/** Shows how to call a command, as RabbitMQ's tools do. Each of their usage errors ends with this. */
export function usageOf(tool: Tool, {entry, topic}: Command, bold: Bold): string {
  const via = topic !== tool.topic ? `${topic} ` : ''
  const timeout = entry.flags.timeout ? ' [--timeout <timeout>]' : ''
  return `\n${bold('Usage')}\n\n${tool.name} [--node <node>] [--longnames] [--quiet] ${via}${entry.usage}${timeout}`
}

/** The same in one line, as rmqctl shows it under its own name. */
export const callOf = (tool: Tool, {entry, topic}: Command): string =>
  [tool.name, topic, entry.usage].filter(Boolean).join(' ')
