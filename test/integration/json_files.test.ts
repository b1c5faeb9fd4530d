import {afterAll, beforeAll, expect, it} from 'vitest'

import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {runProcess} from '../helpers/process.ts'
import {writeTemporaryFile} from '../helpers/stub_broker.ts'

const vhosts = ['json-files-1', 'json-files-2'] as const

beforeAll(async () => {
  for (const vhost of vhosts) await createVhost(broker, vhost)
})
afterAll(async () => {
  for (const vhost of vhosts) await sendRequest(broker, 'DELETE', `/vhosts/${vhost}`)
})

/** Each virtual host has a profile of its name. */
function rmqctl(profile: string, args: string[], stdin = '') {
  const profiles = vhosts.map((name) => `[${name}]\nurl = "${broker.url}"\nvhost = "${name}"\n`)
  const env = {RMQCTL_CONFIG: writeTemporaryFile('config.toml', profiles.join(''))}
  return runProcess(['--profile', profile, ...args], {env, stdin})
}

it('@FILE sets limits, also in a batch', async () => {
  const file = writeTemporaryFile('limits.json', '{\n  "max-queues": 7\n}\n')
  expect(await rmqctl(vhosts[0], ['batch', '-'], `set_vhost_limits '@${file}'`)).toMatchObject({exitCode: 0})
  expect((await rmqctl(vhosts[0], ['list_vhost_limits'])).stdout).toContain('"max-queues":7')
})

it('@- sets the same policy with several profiles', async () => {
  const outcome = await rmqctl('*', ['--yes', 'set_policy', 'limit', '^a', '@-'], '{"max-length": 5}')
  expect(outcome).toMatchObject({exitCode: 0})
  for (const vhost of vhosts) expect((await rmqctl(vhost, ['list_policies'])).stdout).toContain('{"max-length":5}')
})

it.each([
  ['shovel', {'src-uri': 'amqp://app:s3cret x@mq:x', 'src-queue': 'a', 'dest-uri': 'amqp://'}],
  ['federation-upstream', {uri: 'amqp://app:s3cret x@mq:x'}],
  ['federation-upstream', {uri: 'amqp://mq', password: 's3cret'}],
])('the secret of a %s that the broker rejects is not printed', async (component, value) => {
  const {exitCode, stdout, stderr} = await rmqctl(
    vhosts[0],
    ['set_parameter', component, 'p', '@-'],
    JSON.stringify(value),
  )
  expect(exitCode).not.toBe(0)
  expect(stderr).toContain('Validation failed')
  expect(stdout + stderr).not.toMatch(/s3cret|115,\s*51,\s*99/)
})
