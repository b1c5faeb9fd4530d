import amqp from 'amqplib'
import {expect} from 'vitest'

import type {Broker, CommandOutcome} from '../../helpers/broker/index.ts'
import {sortJsonKeys} from '../../helpers/live/compare.ts'
import {createToolLink, exportWithRabbitmqctl, runRabbitmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {normalizeDefinitions, normalizeOutput} from './differences.ts'

/** A command line that only reads. */
export interface Read {
  tool?: string
  args: string[]
  /** Whether the table of data sources marks one of its values as available only from the statistics. */
  needsStatistics?: boolean
  /** Selects what to compare from JSON output that also has volatile values, such as the uptime. */
  keys?: string[]
}

/** An AMQP client that has a connection to each broker. */
export type Client = {connection: amqp.ChannelModel; channel: amqp.ConfirmChannel}[]

/**
 * Two brokers that go through the same steps: rmqctl changes the subject, and rabbitmqctl the reference. The subject is
 * changed last, so that the next read follows at once.
 */
export class BrokerPair {
  readonly counts = {steps: 0, waits: 0}

  readonly reference: Broker
  readonly subject: Broker

  constructor(reference: Broker, subject: Broker) {
    this.reference = reference
    this.subject = subject
  }

  get brokers() {
    return [this.reference, this.subject]
  }

  /** Runs a command with both tools, and expects the same stdout and exit code. @returns whether it succeeded */
  async write(args: string[], needsStatistics = false): Promise<boolean> {
    const expected = await runRabbitmqctl(this.reference, args)
    const actual = await runRmqctl(this.subject, args, {env: this.#toEnv(needsStatistics)})
    expectSame({args}, actual, expected)
    return actual.exitCode === 0
  }

  /** Reads the subject once with each tool, rmqctl first, and expects the same rows and exit code. */
  async read(read: Read): Promise<void> {
    const {tool = 'rabbitmqctl', args, needsStatistics = false} = read
    const env = this.#toEnv(needsStatistics)
    const actual = await runRmqctl(this.subject, args, {link: createToolLink(tool), env})
    expectSame(read, actual, await runRabbitmqctl(this.subject, args, {tool}))
  }

  #toEnv(needsStatistics: boolean) {
    if (needsStatistics) this.counts.waits++
    return {RMQCTL_WAIT_FOR_STATISTICS: `${needsStatistics}`}
  }

  async compareDefinitions(): Promise<void> {
    const [expected, actual] = (await Promise.all(this.brokers.map(exportWithRabbitmqctl))).map(normalizeDefinitions)
    expect(actual).toEqual(expected)
  }

  async connect(vhost: string): Promise<Client> {
    const client: Client = []
    for (const {amqpPort} of this.brokers) {
      const connection = await amqp.connect(`amqp://guest:guest@127.0.0.1:${amqpPort}/${encodeURIComponent(vhost)}`)
      connection.on('error', () => {})
      client.push({connection, channel: await connection.createConfirmChannel()})
    }
    return client
  }
}

function expectSame({args, keys}: Read, actual: CommandOutcome, expected: CommandOutcome): void {
  const select = (stdout: string) => (keys ? JSON.stringify(keys.map((key) => JSON.parse(stdout)[key])) : stdout)
  const toResult = ({exitCode, stdout}: CommandOutcome) => ({
    exitCode,
    stdout: normalizeOutput(sortJsonKeys(select(stdout))),
  })
  expect(toResult(actual), `${args.join(' ')}\n${actual.stderr}${expected.stderr}`).toEqual(toResult(expected))
}
