import type {Command} from './manifest.ts'
import type {Tool} from './tools.ts'

/** Makes a heading bold on a terminal. */
export type Bold = (heading: string) => string

/** Formats the usage of a command as RabbitMQ's CLI tools do. Each of their usage errors ends with this. */
export function formatUsage(tool: Tool, {entry, topic}: Command, bold: Bold): string {
  const topicPrefix = topic !== tool.topic ? `${topic} ` : ''
  const timeout = entry.flags.timeout ? ' [--timeout <timeout>]' : ''
  return `\n${bold('Usage')}\n\n${tool.name} [--node <node>] [--longnames] [--quiet] ${topicPrefix}${entry.usage}${timeout}`
}

/** Formats the usage in one line, as rmqctl shows it outside compatibility mode. */
export const formatUsageLine = (tool: Tool, {entry, topic}: Command): string =>
  [tool.name, topic, entry.usage].filter(Boolean).join(' ')
