import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../../helpers/clock.ts'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.ts'
import {FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, runAs} from '../../../helpers/run.ts'

mockNetwork()

const quorum = {'x-queue-type': 'quorum'}
const noReplica = {state: 'down', members: ['rabbit@one'], online: []}
const advice = /"jobs" exists, but has no running replica. If its declaration was interrupted/

let broker: FakeBroker
let sleepsMs: number[]
beforeEach(() => {
  sleepsMs = useFakeClock()
  broker = new FakeBroker()
  broker.addQueue('jobs', [], quorum).overrides = noReplica
})

const writeFile = () =>
  writeDefinitionsFile(JSON.stringify({queues: [...broker.queues.keys()].map((name) => ({name}))}))

describe.each([
  ['declare_queue', 69],
  ['diff', 0],
  ['apply', 0],
])('%s with an existing quorum queue', (command, exitCode) => {
  const runCommand = () => run(command, command === 'declare_queue' ? 'jobs' : writeFile())

  it('says that it has no running replica', async () => {
    expect(await runCommand()).toMatchObject({exitCode, stderr: expect.stringMatching(advice)})
  })

  it('neither fails nor suggests a deletion while a node is down', async () => {
    broker.on(/^GET \/nodes$/, () => [
      200,
      [
        {name: 'rabbit@one', running: true},
        {name: 'rabbit@two', running: false},
      ],
    ])
    expect(await runCommand()).toMatchObject({exitCode: 0, stderr: expect.stringContaining('replica. Check that')})
  })

  it('is silent if its replicas are just starting', async () => {
    broker.on(/^GET \/queues\/jobs$/, () => {
      if (sleepsMs.length > 0) broker.addQueue('jobs', [], quorum)
    })
    expect(await runCommand()).toMatchObject({exitCode: 0, stderr: ''})
  })

  function reportTerm(getTerm: () => number, overrides = {}) {
    broker.addQueue('jobs', [], quorum)
    broker.on(/^GET .*\/status$/, () => [
      200,
      [{'Raft State': 'follower', Term: getTerm(), 'Last Log Index': 0, ...overrides}],
    ])
  }

  it('says that it has never elected a leader', async () => {
    reportTerm(() => 0)
    expect(await runCommand()).toMatchObject({exitCode, stderr: expect.stringContaining('has never elected a leader')})
  })

  it.each([{'Raft State': 'recover'}, {'Last Log Index': 7}])(
    'does not suggest deleting a replica with %j',
    async (status) => {
      reportTerm(() => 0, status)
      expect(await runCommand()).toMatchObject({exitCode: 0, stderr: ''})
    },
  )

  it('is silent if its first election is just beginning', async () => {
    reportTerm(() => sleepsMs.length)
    expect(await runCommand()).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('neither waits nor lists queues if it is running', async () => {
    broker.addQueue('jobs', [], quorum)
    expect(await runCommand()).toMatchObject({exitCode: 0, stderr: ''})
    expect([sleepsMs, broker.requests.includes('GET /queues')]).toEqual([[], false])
  })
})

it('diff finds the queue among many without a request for each', async () => {
  for (let index = 0; index < 20; index++) broker.addQueue(`other-${index}`, [], quorum)
  expect((await run('diff', writeFile())).stderr).toMatch(advice)
  expect(broker.requests.filter((request) => request.includes('other-'))).toEqual([])
})

it('apply fails if its own declaration leaves a queue without replicas', async () => {
  const file = writeFile()
  broker.deleteQueue('jobs')
  broker.on(/^PUT \/queues\/jobs$/, () => {
    broker.addQueue('jobs', [], quorum).overrides = noReplica
  })
  expect(await run('apply', file)).toMatchObject({exitCode: 3, stdout: expect.stringContaining('no running replica')})
})

it('diff does not show a name that comes from a reference', async () => {
  const {stderr} = await runAs(
    'rmqctl',
    {QUEUE: 'jobs'},
    'diff',
    writeDefinitionsFile(`queues: [{name: "\${env:QUEUE}"}]`),
  )
  expect(stderr).toContain('no running replica')
  expect(stderr).not.toContain('jobs')
})
