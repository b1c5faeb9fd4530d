import {execFileSync} from 'node:child_process'

import {afterAll, beforeAll, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.js'
import {writeDefinitionsFile} from '../helpers/definitions_file.js'
import {createVhost, sendRequest} from '../helpers/live/requests.js'
import {broker} from '../helpers/live/shared_broker.js'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.js'

const send = (method: string, path: string) => sendRequest(broker, method, path)

beforeAll(() => createVhost(broker, 'secrets'))
afterAll(async () => {
  await callApi(broker, 'DELETE', '/vhosts/secrets')
  await callApi(broker, 'DELETE', '/global-parameters/secret_map')
})

const env = {TEST_QUOTE: 's3cret"x\'y', TEST_KEY: 's3cret-key'}

const named = `
rmqctl: {vhost: secrets}
exchanges: [{name: 'e-\${env:TEST_KEY}'}]
queues: [{name: 'q \${env:TEST_KEY}', type: classic}]
bindings: [{source: 'e-\${env:TEST_KEY}', destination: 'q \${env:TEST_KEY}', routing_key: '\${env:TEST_KEY}'}]
global_parameters: [{name: secret_map, value: {key: '\${env:TEST_QUOTE}'}}]`

it('apply --print-curl shows a reference as a variable, and its command lines work', async () => {
  const {exitCode, stdout} = await runRmqctl(broker, ['apply', '--print-curl', writeDefinitionsFile(named)], {
    ...asRmqctl,
    env,
  })
  expect(exitCode).toBe(0)
  const values = {
    TEST_KEY: env.TEST_KEY,
    TEST_QUOTE: JSON.stringify(env.TEST_QUOTE).slice(1, -1),
  }
  const needed = [...stdout.matchAll(/^# (\w+): \$\{env:(\w+)\}/gm)].map(([, variable, name]) => [
    variable,
    values[name as keyof typeof values],
  ])
  expect(needed).toHaveLength(2)
  execFileSync('sh', ['-ec', stdout], {env: {...process.env, ...Object.fromEntries(needed)}})
  const queues = await send('GET', '/queues/secrets?columns=name')
  expect(queues).toEqual([{name: `q ${env.TEST_KEY}`}])
  expect((await send('GET', '/global-parameters/secret_map')).value).toEqual({key: env.TEST_QUOTE})
})
