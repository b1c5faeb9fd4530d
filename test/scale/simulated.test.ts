import {execFile} from 'node:child_process'
import {promisify} from 'node:util'
import {beforeAll, describe, expect, it} from 'vitest'
import {program} from '../helpers/paths.js'
import {hugeSize, startSimulatedBroker} from './simulated_broker.js'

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

describe('with 100,000 queues and connections and 1,000,000 bindings', () => {
  it.each([
    ['doctor', /No problems found/],
    ['check_upgrade 4.3', /No blockers found/],
  ])('%s finishes in under 500 MB', async (commandLine, output) => {
    const {stdout, megabytes} = await run(commandLine)
    expect(stdout).toMatch(output)
    expect(megabytes).toBeLessThan(500)
  })

  it.each([
    ['list_queues --all-vhosts', 500, hugeSize.queues],
    // One response has 440,000 bindings. The peak varies around 490 MB from run to run, and can exceed 500.
    ['list_bindings --all-vhosts', 525, bindingCount],
    // An empty line follows each object.
    ['list_bindings --all-vhosts --formatter json_stream', 525, 2 * bindingCount],
    ['list_channels', 500, hugeSize.connections * hugeSize.channelsPerConnection],
    [`list_connections ${wideColumns}`, 500, hugeSize.connections],
  ])('%s finishes in under %i MB', async (commandLine, maxMegabytes, rowCount) => {
    const {stdout, megabytes} = await run(`${commandLine} --silent`)
    expect(stdout.split('\n').length - 1).toBe(rowCount)
    expect(megabytes).toBeLessThan(maxMegabytes)
  })
})
