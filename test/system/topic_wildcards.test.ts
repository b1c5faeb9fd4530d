import {afterAll, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.js'
import {sendRequest} from '../helpers/live/requests.js'
import {broker} from '../helpers/live/shared_broker.js'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.js'
import {isVersionAtLeast} from '../helpers/live/version.js'

const [accepted, rejected] = ['#.a#.##.#', '#.a.#.#']

afterAll(() => callApi(broker, 'DELETE', '/vhosts/wildcards'))

async function bind(key: string): Promise<number> {
  await sendRequest(broker, 'PUT', '/vhosts/wildcards', {})
  return (await callApi(broker, 'POST', '/bindings/wildcards/e/amq.topic/e/amq.fanout', {routing_key: key})).status
}

it.runIf(isVersionAtLeast('4.3'))('4.3 rejects a binding key with three # wildcards', async () => {
  expect([await bind(accepted), await bind(rejected)]).toEqual([201, 400])
})

it.skipIf(isVersionAtLeast('4.3'))('check_upgrade reports that key', async () => {
  expect([await bind(accepted), await bind(rejected)]).toEqual([201, 201])
  const {exitCode, stdout} = await runRmqctl(broker, ['check_upgrade', '4.3'], asRmqctl)
  expect(stdout).toContain(`has the binding key "${rejected}" with`)
  expect(exitCode).toBe(69)
})
