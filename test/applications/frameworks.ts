import {join} from 'node:path'
import {fileURLToPath} from 'node:url'

import {installCondaPackages} from '../helpers/broker/conda.ts'
import type {Argv} from '../helpers/broker/plan.ts'
import {requireProgram} from '../helpers/programs.ts'

/**
 * A program in programs/. It takes two arguments: a role, and `Settings` as JSON with the AMQP `url`.
 *
 * - `send` publishes the `tasks` of its settings, prints `sent ID` after each publisher confirm, and exits.
 * - `work` declares the topology, prints `ready`, and prints `done ID` for each task that it completes.
 */
export interface Framework {
  name: string
  /** The queue that the worker consumes from. */
  queue: string
  /** A topic pattern for the routing keys of the tasks. A task that has lost its key is not dead-lettered. */
  routingPattern: string
  /** Options in the framework's own terms. Only Celery reads them. */
  config?: Record<string, unknown>
  /** @throws Error if the framework is not installed */
  findCommand(): Argv
}

const findProgram = (name: string) => fileURLToPath(new URL(`programs/${name}`, import.meta.url))

/**
 * Installs Celery from conda-forge unless it is cached. Debian 12 has 5.2, which does not support quorum queues.
 *
 * @returns the path of its Python
 * @throws SourceUnavailable if micromamba is missing or fails
 */
export const installCelery = () =>
  join(installCondaPackages('conda-forge-celery-5.6.3', 'python=3.12', 'celery=5.6.3'), 'bin/python')

/** The worker holds delayed tasks unacknowledged until they are due. */
export const celeryClassic: Framework = {
  name: 'Celery with classic queues',
  queue: 'celery',
  routingPattern: '#.celery',
  findCommand: () => [installCelery(), findProgram('celery_app.py')],
}

/** Delayed tasks pass through the 28 queues of native delayed delivery, which requires a topic exchange. */
export const celeryQuorum: Framework = {
  ...celeryClassic,
  name: 'Celery with quorum queues',
  config: {task_default_queue_type: 'quorum', task_default_exchange_type: 'topic'},
}

/** Delay queues expire unless they are redeclared. The worker polls, and also rejects each task that it retries. */
export const symfony: Framework = {
  name: 'Symfony Messenger',
  queue: 'messages',
  routingPattern: '#',
  findCommand: () => [requireProgram('php'), findProgram('symfony_app.php')],
}

/** Tasks wait in queues with a TTL, and return by their CC header. */
export const rascal: Framework = {
  name: 'rascal',
  queue: 'tasks',
  routingPattern: 'run',
  findCommand: () => [process.execPath, findProgram('rascal_app.js')],
}

export const frameworks = [celeryClassic, celeryQuorum, symfony, rascal]
