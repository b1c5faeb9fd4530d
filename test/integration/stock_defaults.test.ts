import {expect, it} from 'vitest'
import {callApi} from '../helpers/broker/api.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

it.runIf(isVersionAtLeast('4.3'))("denies the deprecated features that RabbitMQ's own 4.3 denies", async () => {
  const features: {name: string; state: string}[] = (await callApi(broker, 'GET', '/deprecated-features')).body
  const permitted = features.filter(({state}) => state !== 'denied').map(({name}) => name)
  expect(permitted).toEqual(['management_metrics_collection'])
})
