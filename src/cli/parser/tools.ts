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

/** The topics that no tool of RabbitMQ has, with what they are about. */
const ownTopics: Readonly<Record<string, string>> = {
  config: 'Settings and profiles',
  migrate: 'Move from one cluster to another',
}

/** The tool that the user called. */
export interface Tool {
  /** Whether it is one of RabbitMQ's six tools, which lack the commands that only rmqctl has. */
  readonly isCompatibilityMode: boolean
  /** `rmqctl`, or the name of one of the six tools. */
  readonly name: string
  /** The topic of its own commands; '' for `rmqctl` and `rabbitmqctl`. */
  readonly topic: string
  /** The topics that may precede the name of a command; only `rmqctl` has them. */
  readonly subtopics: readonly string[]
}

/** @param path the path or name that the program was started by; a link named after one of the six tools is that tool */
export function toolNamed(path: string): Tool {
  const name = basename(path).replace(/\.\w+$/, '')
  // It has a command line of its own, in src/cli/rabbitmqadmin/.
  if (name === 'rabbitmqadmin') return {isCompatibilityMode: true, name, topic: '', subtopics: []}
  return isOriginal(name)
    ? {isCompatibilityMode: true, name, topic: topics[name], subtopics: []}
    : {
        isCompatibilityMode: false,
        name: 'rmqctl',
        topic: '',
        subtopics: [...Object.values(topics).slice(1), ...Object.keys(ownTopics)],
      }
}

/** What the commands of a topic are about. */
export const describeTopic = (topic: string): string => ownTopics[topic] ?? `Commands of ${originalOf(topic)}`

/** The RabbitMQ tool that has the commands of a topic. */
export const originalOf = (topic: string) =>
  Object.entries(topics).find(([, its]) => its === topic)?.[0] ?? 'rabbitmqctl'

const isOriginal = (name: string): name is keyof typeof topics => Object.hasOwn(topics, name)
