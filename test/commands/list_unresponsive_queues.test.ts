import {describe, expect, it} from 'vitest'
import {FakeBroker} from '../helpers/fake_broker.ts'
import {omittedQueues as records} from '../helpers/network.ts'
import {run} from '../helpers/run.ts'

const members = ['rabbit@one', 'rabbit@two', 'rabbit@three']
const classic = {vhost: '/', name: 'orders', type: 'classic', state: 'running'}

describe('list_unresponsive_queues', () => {
  it('prints only its banner if all queues respond, and queries none by itself', async () => {
    const broker = new FakeBroker()
    broker.addQueue('orders')
    records.push(classic)
    const stdout = 'Listing unresponsive queues for vhost / ...\n'
    expect(await run('list_unresponsive_queues')).toEqual({exitCode: 0, stdout, stderr: ''})
    expect(broker.requests.filter((request) => request.includes('/queues'))).toEqual(['GET /queues'])
  })

  it('lists a quorum queue that has lost quorum, and says what it cannot see', async () => {
    const queue = {vhost: '/', type: 'quorum', state: 'running', leader: 'rabbit@two', members}
    records.push(
      {...queue, name: 'healthy', online: members.slice(1)},
      {...queue, name: 'minority', online: ['rabbit@two']},
    )
    new FakeBroker().on(/^GET \/queues$/, () => [200, records])
    expect(await run('list_unresponsive_queues', '-s')).toEqual({
      exitCode: 0,
      stdout: 'minority\n',
      stderr: expect.stringContaining('not whether its leader responds'),
    })
    expect(await run('list_unresponsive_queues', '-s', '--local')).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  it('fails on a version whose API never queries a queue', async () => {
    new FakeBroker('3.6.15').addQueue('orders')
    records.push(classic)
    expect(await run('list_unresponsive_queues')).toMatchObject({exitCode: 69, stderr: expect.stringContaining('3.8')})
  })

  it('rejects a timeout that no queue can meet', async () => {
    expect(await run('list_unresponsive_queues', '--queue-timeout', '0')).toMatchObject({exitCode: 64})
  })

  it("prefers the node's tool", async () => {
    const {stdout} = await run('list_unresponsive_queues', '--via', 'sudo', '--dry-run')
    expect(stdout).toContain('sudo rabbitmqctl list_unresponsive_queues')
  })
})
