import {describe, expect, it} from 'vitest'
import {testNodeInfo} from '../../helpers/base_commands.ts'
import {useFakeClock} from '../../helpers/clock.ts'
import {management, mockNodes, mockOverview, origin} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const argv = ['diagnostics', 'log_location']
const banner = 'Log file location(s) on node rabbit@one ...'
const logs = ['<stdout>', '/var/log/rabbit@one.log', '/var/log/rabbit@one_upgrade.log']
const get = (log_files: string[] | undefined, node = 'rabbit@one') =>
  management()
    .get(`/api/nodes/${encodeURIComponent(node)}`)
    .query({columns: 'running,log_files,log_file'})
    .reply(200, {running: true, log_files})

describe('log_location', () => {
  const [stdout, main = '', upgrade] = logs
  const arrange = () => get(logs)
  const object = (paths: unknown[]) => ({node_name: 'rabbit@one', paths, result: 'ok'})
  testNodeInfo({argv, banner, arrange, message: main, json: object([main])})
  testNodeInfo({
    argv: [...argv, '-a'],
    banner,
    arrange,
    message: [stdout, main, upgrade].join('\n'),
    json: object(logs),
  })

  it('prints the log destination if it is not a file', async () => {
    mockOverview()
    get(['<stdout>'])
    expect(await run(...argv, '-q')).toEqual({exitCode: 0, stdout: '<stdout>\n', stderr: ''})
  })

  it('fails if there is no log', async () => {
    mockOverview()
    get([])
    const stderr = 'Error:\nNo log files configured on the node\n'
    expect(await run(...argv, '-q')).toEqual({exitCode: 69, stdout: '', stderr})
  })

  it('waits for a node that has just started', async () => {
    useFakeClock()
    mockOverview()
    get(undefined)
    get(logs)
    expect(await run(...argv, '-q')).toEqual({exitCode: 0, stdout: `${main}\n`, stderr: ''})
  })

  it('does not claim that a node without statistics has no log', async () => {
    useFakeClock()
    mockOverview()
    get(undefined).persist()
    const stderr = 'Error: node rabbit@one does not report its log files: check that it is running.\n'
    expect(await run(...argv, '-q')).toEqual({exitCode: 69, stdout: '', stderr})
  })

  it('prints the log of another node', async () => {
    mockOverview()
    mockNodes({'rabbit@two': true})
    get(['/two.log'], 'rabbit@two')
    const stdout = '/two.log\n'
    expect(await run(...argv, '-q', '--url', origin, '-n', 'rabbit@two')).toEqual({exitCode: 0, stdout, stderr: ''})
  })
})
