// @versions 4.2.5

import {execFile} from 'node:child_process'
import {promisify} from 'node:util'
import {beforeAll, describe, expect, it} from 'vitest'
import {program} from '../helpers/paths.ts'
import {hugeSize, startSimulatedBroker} from './simulated_broker.ts'

let url: string
beforeAll(async () => {
  const broker = await startSimulatedBroker(hugeSize)
  url = broker.url
  return broker.close
})

const reportMemory = "data:text/javascript,process.on('exit', () => console.error(process.resourceUsage().maxRSS))"

/** Runs rmqctl, which must succeed, and returns its output and its maximum resident set size. */
async function run(commandLine: string) {
  const args = ['--import', reportMemory, program, ...commandLine.split(' '), '--timeout', '280']
  const env = {RMQCTL_URL: url, XDG_CONFIG_HOME: '/nonexistent'}
  const {stdout, stderr} = await promisify(execFile)(process.execPath, args, {env, maxBuffer: 2 ** 28})
  return {stdout, megabytes: Number(stderr.trim().split('\n').at(-1)) / 1024}
}

const bindingCount = hugeSize.queues * (hugeSize.bindingsPerQueue + 1) + 300

const wideColumns =
  'name user vhost peer_host peer_port host port state channels protocol client_properties recv_oct send_oct'

describe('with 100,000 queues and connections and 1,000,000 bindings, a command finishes in under 500 MB', () => {
  it.each([
    ['doctor', /No problems found/],
    ['check_upgrade 4.3', /No blockers found/],
  ])('%s', async (commandLine, output) => {
    const {stdout, megabytes} = await run(commandLine)
    expect(stdout).toMatch(output)
    expect(megabytes).toBeLessThan(500)
  })

  it.each([
    ['list_queues --all-vhosts', hugeSize.queues],
    ['list_bindings --all-vhosts', bindingCount],
    // An empty line follows each object.
    ['list_bindings --all-vhosts --formatter json_stream', 2 * bindingCount],
    ['list_channels', hugeSize.connections * hugeSize.channelsPerConnection],
    [`list_connections ${wideColumns}`, hugeSize.connections],
  ])('%s', async (commandLine, rowCount) => {
    const {stdout, megabytes} = await run(`${commandLine} --silent`)
    expect(stdout.split('\n').length - 1).toBe(rowCount)
    expect(megabytes).toBeLessThan(500)
  })
})
