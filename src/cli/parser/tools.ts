import {basename} from 'node:path'

/** The topic for each tool's commands in `rmqctl`: `rabbitmq-queues grow` is `rmqctl queues grow`. */
const topics = {
  rabbitmqctl: '',
  'rabbitmq-diagnostics': 'diagnostics',
  'rabbitmq-queues': 'queues',
  'rabbitmq-streams': 'streams',
  'rabbitmq-plugins': 'plugins',
  'rabbitmq-upgrade': 'upgrade',
} as const

/** The topics that exist only in rmqctl, with their descriptions. */
const extensionTopics: Readonly<Record<string, string>> = {
  config: 'Settings and profiles',
  migrate: 'Blue-green migration between clusters (beta)',
}

/** The tool that the user called. */
export interface Tool {
  readonly isCompatibilityMode: boolean
  /** `rmqctl`, or the name of the RabbitMQ tool that it acts as, such as `rabbitmq-queues`. */
  readonly name: string
  /** The topic that holds the tool's commands; '' for `rmqctl` and `rabbitmqctl`. */
  readonly topic: string
  /** The topics that may precede the name of a command; only `rmqctl` has them. */
  readonly subtopics: readonly string[]
}

/** Identifies the tool by the path with which the program was started. Any unknown name means rmqctl. */
export function identifyTool(path: string): Tool {
  const name = basename(path).replace(/\.\w+$/, '')
  // rabbitmqadmin has a separate parser, in src/cli/rabbitmqadmin/.
  if (name === 'rabbitmqadmin') return {isCompatibilityMode: true, name, topic: '', subtopics: []}
  if (isRabbitmqTool(name)) return {isCompatibilityMode: true, name, topic: topics[name], subtopics: []}
  const subtopics = [...Object.values(topics).slice(1), ...Object.keys(extensionTopics)]
  return {isCompatibilityMode: false, name: 'rmqctl', topic: '', subtopics}
}

export const describeTopic = (topic: string): string => extensionTopics[topic] ?? `Commands of ${getToolName(topic)}`

/** The RabbitMQ tool that has the commands of a topic; `rabbitmqctl` for a topic that exists only in rmqctl. */
export const getToolName = (topic: string) =>
  Object.entries(topics).find(([, toolTopic]) => toolTopic === topic)?.[0] ?? 'rabbitmqctl'

const isRabbitmqTool = (name: string): name is keyof typeof topics => Object.hasOwn(topics, name)
