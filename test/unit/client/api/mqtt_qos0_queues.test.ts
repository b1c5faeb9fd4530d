import {beforeEach, describe, expect, it} from 'vitest'
import {countOf, mqttQos0Type} from '../../../../src/model/queue_counts.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

const name = 'mqtt-subscription-sensorqos0'
const statisticsFields = ['consumers', 'messages', 'messages_ready', 'messages_unacknowledged', 'message_stats']
const withoutStatistics = Object.fromEntries(statisticsFields.map((field) => [field, undefined]))

let broker: FakeBroker
const countPolls = () => broker.requests.filter((request) => request === `GET /queues/${name}`).length

beforeEach(() => {
  useFakeClock()
  broker = new FakeBroker()
  broker.addQueue('orders')
})

describe.each([
  {type: 'MQTT QoS 0', exclusive: null},
  {type: 'rabbit_mqtt_qos0_queue', exclusive: true},
])('the queue of an MQTT subscriber with QoS 0, reported as $type', (fields) => {
  beforeEach(() => {
    broker.addQueue(name).overrides = {...withoutStatistics, ...fields}
  })

  it('is listed as rabbitmqctl lists it, without a wait', async () => {
    const {stdout} = await run('list_queues', '-s', 'name', 'type', 'messages', 'messages_ready', 'consumers')
    expect(stdout).toBe(`${name}\tMQTT QoS 0\t0\t\t\norders\tclassic\t0\t0\t0\n`)
    expect(countPolls()).toBe(0)
  })

  it.each(['purge_queue', 'delete_queue'])('does not delay %s --match', async (command) => {
    expect(await run(command, '--match', '^other')).toMatchObject({exitCode: 0, stderr: ''})
    expect(countPolls()).toBe(0)
  })

  it('is not selected as unused', async () => {
    const {stdout, stderr} = await run('delete_queue', '--where', 'consumers=0', '--dry-run')
    expect(stdout).toContain('orders')
    expect(stdout + stderr).not.toMatch(/mqtt|Excluded/)
  })

  it('passes a check for a consumer and no backlog', async () => {
    expect(await run('check_queue', name, 'consumers=1', 'messages_ready=0')).toMatchObject({exitCode: 0})
  })

  it('is no finding of doctor', async () => {
    expect(await run('doctor')).toMatchObject({exitCode: 0, stdout: expect.not.stringContaining(name)})
  })

  it('has no count while its node is down', async () => {
    broker.addQueue(name).overrides = {...withoutStatistics, ...fields, state: 'down'}
    expect((await run('list_queues', '-s', '--match', 'mqtt')).stdout).toBe(`${name}\t\n`)
  })
})

it('waits for a classic queue of the same name, and reports it as unchecked', async () => {
  broker.addQueue(name).overrides = withoutStatistics
  await run('purge_queue', '--match', '^other')
  expect(countPolls()).toBeGreaterThan(1)
  expect((await run('doctor')).stdout).toContain('has no statistics yet')
})

it('counts no messages and one consumer', () => {
  const queue = {type: mqttQos0Type, consumers: 0}
  expect([countOf(queue, 'messages_ready'), countOf(queue, 'message_bytes'), countOf(queue, 'consumers')]).toEqual([
    0, 0, 1,
  ])
})
