import {afterAll, beforeAll, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {fillQueue} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'

const vhost = 'nagios'
const user = 'nagios-viewer'
const statuses = ['OK', 'WARNING', 'CRITICAL', 'UNKNOWN']

/** Runs a check, and verifies that it prints one well-formed line whose status matches the exit code. */
async function check(line: string): Promise<string> {
  const {exitCode, stdout} = await runRmqctl(broker, [...line.split(' '), '--formatter', 'nagios'], asRmqctl)
  expect(stdout).toMatch(/^RABBITMQ \w+ - [^|\n]+( \|( \w+=(U|[\d.]+[sB]?)(;[\d.:]*){0,2})+)?\n$/)
  expect(statuses.indexOf(stdout.split(' ')[1] ?? '')).toBe(exitCode)
  return stdout
}

beforeAll(async () => {
  await sendRequest(broker, 'PUT', `/users/${user}`, {password: 's3cret', tags: 'management'})
  await createVhost(broker, vhost)
  await createVhost(broker, `${vhost}-empty`, ['guest', user])
  await sendRequest(broker, 'PUT', `/queues/${vhost}/jobs`, {durable: true})
  await fillQueue(broker, vhost, 'jobs', 3)
})

afterAll(async () => {
  for (const path of [`/vhosts/${vhost}`, `/vhosts/${vhost}-empty`, `/users/${user}`])
    await callApi(broker, 'DELETE', path)
})

it.each([
  ['', /OK - .* \| messages=3 messages_ready=3 messages_unacknowledged=0 time=/],
  [' --warn-max messages=3 --max messages=9', /OK - .* messages=3;3;9 /],
  [' --warn-max messages=2 --max messages=9', /WARNING - queue 'jobs' .* more than 2\. \| messages=3;2;9 /],
  [' --warn-max messages=1 --min messages=1 --max messages=2', /CRITICAL - .* messages=3;1;1:2 /],
  [' --min consumers=1 --max memory=1GB', /CRITICAL - .* consumers=0;;1: memory=\d+B;;1000000000 /],
])('check_queue%s reports the queue', async (flags, expected) => {
  await expect
    .poll(() => sendRequest(broker, 'GET', `/queues/${vhost}/jobs`))
    .toMatchObject({messages: 3, consumers: 0})
  expect(await check(`check_queue -p ${vhost} jobs${flags}`)).toMatch(expected)
})

it.each([
  ['ping', /OK - Ping succeeded \| time=/],
  ['diagnostics check_running', /OK - /],
  ['diagnostics check_alarms -s', /OK - .* alarms=0 /],
  ['diagnostics check_local_alarms', /OK - .* alarms=0 /],
  ['diagnostics check_certificate_expiration', /OK - .* expiring_certificates=0 /],
  ['diagnostics check_if_node_is_quorum_critical', /OK - .* critical_queues=0 /],
  ['diagnostics check_port_connectivity', / unreachable_listeners=\d+ /],
  ['diagnostics check_protocol_listener amqp', /OK - /],
  ['diagnostics check_port_listener 1', /CRITICAL - No listener for port 1 /],
  ['check_queue a|b', /CRITICAL - there is no queue 'a%7Cb'/],
  [`doctor -p ${vhost}-empty`, /(OK|WARNING) - .* errors=0 /],
  [`doctor -p ${vhost}-empty --username ${user} --password s3cret`, /UNKNOWN - .* monitoring tag/],
])('%s reports its result', async (line, expected) => {
  expect(await check(line)).toMatch(expected)
})

it('doctor is WARNING for messages without a consumer', async () => {
  await expect
    .poll(() => sendRequest(broker, 'GET', `/queues/${vhost}/jobs`))
    .toMatchObject({messages: 3, consumers: 0})
  expect(await check(`doctor -p ${vhost}`)).toMatch(/WARNING - 0 errors, .*"jobs".* errors=0 /)
})

it.each(['ping', 'doctor', 'check_queue jobs', 'diagnostics check_alarms'])(
  '%s is UNKNOWN after an error',
  async (line) => {
    for (const flags of ['--password hunter2', '--url http://127.0.0.1:1 --retries 0', '--bogus', '--profile missing'])
      expect(await check(`${line} ${flags}`)).toMatch(/^RABBITMQ UNKNOWN - /)
  },
)
