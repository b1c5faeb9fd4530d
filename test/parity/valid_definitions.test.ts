import {expect, it} from 'vitest'
import {listQueueProblems} from '../../src/operations/definitions/kinds/arguments.ts'
import {policySettings, queueArguments} from '../../src/operations/definitions/kinds/known_settings.ts'
import {findSchemaViolations} from '../../src/operations/definitions/load/schema.ts'
import {callApi} from '../helpers/broker/api.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const values = [-1, 0, 1, 255, 256, 3_000_000_001, 1.5, '', '5', 'x', '7D', '7d', '0D', true, null, [], 'lazy', 'all']

// RabbitMQ 3.x never responds if this is not a string.
const getsResponse = (name: string) => isVersionAtLeast('4.0') || !name.endsWith('queue-master-locator')

const isWrong = (definitions: object) => findSchemaViolations(definitions as never).length > 0

it('validate accepts every policy key that the broker accepts', async () => {
  const listAccepted = async (name: string) => {
    const taken: string[] = []
    for (const value of values) {
      const definition = {...(name === 'ha-params' && {'ha-mode': 'exactly'}), [name]: value}
      const policy = {pattern: '^none$', definition}
      if (!isWrong({policies: [{name, ...policy}]})) continue
      const {status} = await callApi(broker, 'PUT', `/policies/%2F/${name}`, policy)
      if (status < 300) taken.push(`${name}: ${JSON.stringify(value)}`)
    }
    await callApi(broker, 'DELETE', `/policies/%2F/${name}`)
    return taken
  }
  const all = await Promise.all(Object.keys(policySettings).filter(getsResponse).map(listAccepted))
  expect(all).not.toEqual([])
  expect(all.flat()).toEqual([])
})

it('validate accepts every queue argument that the broker accepts and uses', async () => {
  const declare = async (type: string, name: string, value: unknown) => {
    const body = {durable: true, arguments: {'x-queue-type': type, [name]: value}}
    const {status} = await callApi(broker, 'PUT', `/queues/%2F/${name}-${type}`, body)
    if (status < 300) await callApi(broker, 'DELETE', `/queues/%2F/${name}-${type}`)
    return status < 300
  }
  const listAccepted = async (name: string, type: string) => {
    const taken: string[] = []
    // What a version does not read may have any value.
    if (await declare(type, name, {})) return taken
    for (const value of values)
      if (listQueueProblems({arguments: {[name]: value}}).length > 0 && (await declare(type, name, value)))
        taken.push(`${name}: ${JSON.stringify(value)} (${type})`)
    return taken
  }
  const names = Object.keys(queueArguments).filter((name) => getsResponse(name) && name !== 'x-queue-type')
  const all = await Promise.all(
    ['classic', 'quorum', 'stream'].flatMap((type) => names.map((name) => listAccepted(name, type))),
  )
  expect(all).not.toEqual([])
  expect(all.flat()).toEqual([])
})

/** Arguments with a value that brokers accept, unless it is 1. */
const valid: Record<string, object> = {
  'x-overflow': {'x-overflow': 'drop-head'},
  'x-max-age': {'x-max-age': '7D'},
  'x-queue-mode': {'x-queue-mode': 'lazy'},
  'x-queue-master-locator': {'x-queue-master-locator': 'client-local'},
  'x-single-active-consumer': {'x-single-active-consumer': true},
  'x-dead-letter-exchange': {'x-dead-letter-exchange': 'a'},
  'x-dead-letter-routing-key': {'x-dead-letter-exchange': 'a', 'x-dead-letter-routing-key': 'k'},
  'x-dead-letter-strategy': {'x-dead-letter-strategy': 'at-most-once'},
}

it('validate accepts every argument that the broker accepts for a queue type', async () => {
  const declare = async (type: string, name: string) => {
    const queueArguments = {'x-queue-type': type, ...(valid[name] ?? {[name]: 1})}
    const {status} = await callApi(broker, 'PUT', `/queues/%2F/${type}${name}`, {
      durable: true,
      arguments: queueArguments,
    })
    if (status < 300) await callApi(broker, 'DELETE', `/queues/%2F/${type}${name}`)
    const isRefused = listQueueProblems({type, arguments: queueArguments} as never).some(({message}) =>
      message.includes('cannot have'),
    )
    return isRefused && status < 300 ? [`${type} ${name}`] : []
  }
  const names = Object.keys(queueArguments).filter((name) => name !== 'x-queue-type')
  const all = await Promise.all(
    ['classic', 'quorum', 'stream'].flatMap((type) => names.map((name) => declare(type, name))),
  )
  expect(all).not.toEqual([])
  expect(all.flat()).toEqual([])
})

it('validate refuses the patterns that the broker refuses, and no others', async () => {
  const patterns = ['[', '(', '*', 'a**', '(?i)^a', 'a(?i)b', 'a++', '[[:alpha:]]', '[b-a]', ']', 'ä', '\\', '(?>a)']
  const responses = await Promise.all(
    patterns.map(async (pattern, at) => {
      const policy = {pattern, definition: {'max-length': 1}}
      const {status} = await callApi(broker, 'PUT', `/policies/%2F/probe${at}`, policy)
      await callApi(broker, 'DELETE', `/policies/%2F/probe${at}`)
      return [pattern, status < 300]
    }),
  )
  expect(patterns.map((pattern) => [pattern, !isWrong({policies: [{name: 'a', pattern, definition: {}}]})])).toEqual(
    responses,
  )
})
