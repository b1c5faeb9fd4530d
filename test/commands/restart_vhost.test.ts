import {describe, expect, it} from 'vitest'
import {dryRunMessage} from '../helpers/base_commands.ts'

import {management, mockOverview, mockWhoami, notFound, origin, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const getVhost = (vhost = 'orders') =>
  management().get(`/api/vhosts/${vhost}`).query({columns: 'cluster_state', disable_stats: 'true'})
const states = (state: object) => getVhost().reply(200, {cluster_state: state})
const start = (node = 'rabbit%40one', vhost = 'orders') => management().post(`/api/vhosts/${vhost}/start/${node}`)
const args = ['restart_vhost', '-p', 'orders']
const banner = "Trying to restart vhost 'orders' on node 'rabbit@one' ...\n"
const started = "Successfully restarted vhost 'orders' on node 'rabbit@one'"
const runs = "Vhost 'orders' is already running on node 'rabbit@one'"

describe('restart_vhost', () => {
  for (const [options, show] of [
    ['', (text: string) => `${banner}${text}\n`],
    ['-q', (text: string) => `${text}\n`],
    ['-s', (text: string) => `${text}\n`],
    ['--formatter json', (message: string) => `${JSON.stringify({message})}\n`],
    ['--formatter erlang', (text: string) => `${banner}<<"${text}">>\n`],
  ] as const) {
    const argv = [...args, ...options.split(' ').filter(Boolean)]
    it(`starts a stopped vhost, with ${options || 'no option'}`, async () => {
      mockOverview()
      states({'rabbit@one': 'stopped', 'rabbit@two': 'running'})
      start().reply(204)
      expect(await run(...argv)).toEqual({exitCode: 0, stdout: show(started), stderr: ''})
    })

    it(`does nothing for a running vhost, with ${options || 'no option'}`, async () => {
      mockOverview()
      states({'rabbit@one': 'running', 'rabbit@two': 'stopped'})
      expect(await run(...argv)).toEqual({exitCode: 0, stdout: show(runs), stderr: ''})
    })
  }

  it('starts the vhost on the node given by -n', async () => {
    mockOverview()
    management()
      .get('/api/nodes')
      .query({columns: 'name,running', disable_stats: 'true'})
      .reply(200, [{name: 'rabbit@two', running: true}])
    states({'rabbit@one': 'running', 'rabbit@two': 'stopped'})
    start('rabbit%40two').reply(204)
    expect(await run(...args, '--url', origin, '-n', 'rabbit@two')).toEqual({
      exitCode: 0,
      stdout:
        "Trying to restart vhost 'orders' on node 'rabbit@two' ...\nSuccessfully restarted vhost 'orders' on node 'rabbit@two'\n",
      stderr: '',
    })
  })

  it('fails if that node is not running', async () => {
    mockOverview()
    management()
      .get('/api/nodes')
      .query({columns: 'name,running', disable_stats: 'true'})
      .reply(200, [{name: 'rabbit@two', running: false}])
    const {exitCode, stderr} = await run(...args, '--url', origin, '-n', 'rabbit@two')
    expect(exitCode).toBe(69)
    expect(stderr).toContain("unable to perform an operation on node 'rabbit@two'")
  })

  it('encodes special characters in the vhost', async () => {
    mockOverview()
    getVhost(specialChars.segment).reply(200, {cluster_state: {'rabbit@one': 'stopped'}})
    start('rabbit%40one', specialChars.segment).reply(204)
    expect(await run('restart_vhost', '-p', specialChars.name)).toMatchObject({exitCode: 0, stderr: ''})
  })

  for (const options of [[], ['--formatter', 'json']]) {
    it(`fails for an unknown vhost with ${options.join(' ') || 'no option'}`, async () => {
      mockOverview()
      getVhost().reply(404, notFound)
      mockWhoami(['administrator'])
      const {exitCode, stderr} = await run(...args, ...options)
      expect({exitCode, stderr}).toEqual({
        exitCode: 70,
        stderr: `Error:\nFailed to start vhost 'orders' on node 'rabbit@one'Reason: {:no_such_vhost, "orders"}\n`,
      })
    })
  }

  it('prints the reason if the vhost does not start', async () => {
    mockOverview()
    states({'rabbit@one': 'stopped'})
    start().reply(400, {error: 'bad_request', reason: 'Request to node rabbit@one failed with {shutdown,disk}'})
    expect(await run(...args)).toEqual({
      exitCode: 70,
      stdout: banner,
      stderr:
        "Error:\nFailed to start vhost 'orders' on node 'rabbit@one'Reason: Request to node rabbit@one failed with {shutdown,disk}\n",
    })
  })

  it('exits with 77 when the user cannot see the vhost', async () => {
    mockOverview()
    getVhost().reply(404, notFound)
    mockWhoami(['management'])
    expect(await run(...args)).toMatchObject({exitCode: 77})
  })

  for (const status of [401, 403]) {
    it(`exits with 77 when the broker returns ${status}`, async () => {
      mockOverview()
      states({'rabbit@one': 'stopped'})
      start().reply(status, {error: 'not_authorised', reason: 'Access refused'})
      expect(await run(...args)).toMatchObject({exitCode: 77})
    })
  }

  it('prints its banner and checks only the node in a dry run', async () => {
    mockOverview()
    const outcome = await run(...args, '--url', origin, '-n', 'rabbit@one', '--dry-run')
    expect(outcome).toEqual({exitCode: 0, stdout: banner, stderr: dryRunMessage})
  })
})
