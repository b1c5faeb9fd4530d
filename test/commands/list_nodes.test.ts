import {describe, expect, it} from 'vitest'
import {FakeBroker} from '../helpers/fake_broker.ts'
import {run} from '../helpers/run.ts'

const statistics = {
  mem_alarm: false,
  disk_free_alarm: false,
  uptime: 90_500,
  applications: [{name: 'rabbit', version: '4.1.3'}],
}
const members = [
  {name: 'rabbit@one', running: true, being_drained: false, ...statistics},
  {name: 'rabbit@two', running: true, being_drained: true, ...statistics, disk_free_alarm: true},
  {name: 'rabbit@three', running: false, being_drained: false, ...statistics},
]

describe('list_nodes', () => {
  it('lists every node, and ignores the last statistics of one that is down', async () => {
    const broker = new FakeBroker()
    broker.on(/^GET \/nodes/, () => [200, members])
    broker.on(/^GET \/health/, () => [
      503,
      {status: 'failed', reason: 'alarms', alarms: [{node: 'rabbit@two', resource: 'memory'}]},
    ])
    const lines = [
      'Listing nodes ...',
      'name\tversion\tstate\tmaintenance\talarms\tuptime',
      'rabbit@one\t4.2.5\trunning\tfalse\t[]\t90',
      'rabbit@three\tunknown\tdown\tunknown\tunknown\t',
      'rabbit@two\t4.1.3\trunning\ttrue\t[memory]\t90',
    ]
    expect(await run('list_nodes')).toEqual({exitCode: 0, stdout: `${lines.join('\n')}\n`, stderr: ''})
  })

  it.each([
    ['state=down', ['rabbit@three']],
    ['maintenance=false', ['rabbit@one']],
    ['uptime<100', ['rabbit@one', 'rabbit@two']],
  ])('selects by %s', async (condition, names) => {
    new FakeBroker().on(/^GET \/nodes/, () => [200, members])
    const {stdout} = await run('list_nodes', 'name', '--where', condition, '--formatter', 'json')
    expect(JSON.parse(stdout)).toEqual(names.map((name) => ({name})))
  })

  it.each([
    ['3.10.8', '[disk]'],
    ['3.8.9', 'unknown'],
  ])('prints what %s knows after its statistics database has stopped', async (version, alarms) => {
    const broker = new FakeBroker(version)
    let count = 0
    broker.on(/^GET \/nodes/, () => (++count === 1 ? [500, {}] : [200, [{name: 'rabbit@two', running: true}]]))
    broker.on(/^GET \/health/, () =>
      version === '3.8.9'
        ? [404, {}]
        : [503, {status: 'failed', reason: 'alarms', alarms: [{node: 'rabbit@two', resource: 'disk'}]}],
    )
    expect(await run('-s', 'list_nodes')).toMatchObject({
      stdout: `rabbit@two\tunknown\trunning\tunknown\t${alarms}\t\n`,
    })
  })
})
