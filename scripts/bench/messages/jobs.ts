import {writeFileSync} from 'node:fs'
import type {ConfirmChannel} from 'amqplib'

import type {Broker} from '../../../test/helpers/broker/index.ts'
import {createMessage, declareQueue, fillQueues, fillWithDeadLetters, listIds, type Workload} from './workload.ts'

/** The name of a job in both programs of `programs/`. */
export type JobName = 'backup' | 'restore' | 'move' | 'filteredMove' | 'requeue'

/** Each program in `programs/` receives this and its `job`, as JSON in its only argument. */
export interface Task extends Workload {
  amqpUrl: string
  url: string
  authorization: string
  vhost: string
  /** The path of the backup. */
  file: string
}

/** A job on the queue `source`, which exists before `prepare`. */
export interface Job {
  prepare(channel: ConfirmChannel, task: Task): Promise<void>
  toArgs(task: Task): string[]
  /** Returns the queue that must have a message afterwards, or `undefined` for the backup file. */
  findDestination(id: number, task: Task): string | undefined
  /** Checks what the messages do not show. @throws Error */
  verify?(broker: Broker): Promise<void>
}

const listOrigins = ({originCount}: Workload): string[] => Array.from({length: originCount}, (_, i) => `origin.${i}`)

async function prepareMove(channel: ConfirmChannel, task: Task): Promise<void> {
  await declareQueue(channel, task, 'target')
  await fillQueues(channel, task, ['source'])
}

function formatBackupLine(workload: Workload, id: number): string {
  const {payload, headers} = createMessage(workload, id)
  const message = {exchange: '', routing_key: 'source', properties: {delivery_mode: 2, headers}, payload}
  return `${JSON.stringify({payload_bytes: payload.length, ...message, payload_encoding: 'string', queue: 'source'})}\n`
}

export const jobs: Record<JobName, Job> = {
  backup: {
    prepare: (channel, task) => fillQueues(channel, task, ['source']),
    toArgs: ({messageCount, file}) => [
      'get_messages',
      'source',
      '--remove',
      `--count=${messageCount}`,
      `--output-file=${file}`,
    ],
    findDestination: () => undefined,
  },
  restore: {
    async prepare(_, task) {
      const lines = listIds(task).map((id) => formatBackupLine(task, id))
      writeFileSync(task.file, lines.join(''))
    },
    toArgs: ({file}) => ['publish_message', '--from', file],
    findDestination: () => 'source',
  },
  move: {
    prepare: prepareMove,
    toArgs: () => ['move_messages', 'source', 'target'],
    findDestination: () => 'target',
  },
  filteredMove: {
    prepare: prepareMove,
    toArgs: () => ['move_messages', 'source', 'target', '--header', 'parity=even'],
    findDestination: (id) => (id % 2 === 0 ? 'target' : 'source'),
  },
  requeue: {
    prepare: (channel, task) => fillWithDeadLetters(channel, task, 'source', listOrigins(task)),
    toArgs: () => ['requeue_messages', 'source'],
    findDestination: (id, {originCount}) => `origin.${id % originCount}`,
  },
}
