import {describe, expect, it} from 'vitest'

import {useFakeClock} from '../../../helpers/clock.ts'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.ts'
import {FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

const createPolicy = (name: string, definition: object) => ({
  vhost: '/',
  name,
  pattern: '^orders$',
  'apply-to': 'queues',
  priority: 0,
  definition,
})

describe('apply --replace', () => {
  const toQuorum = () => writeDefinitionsFile('queues: [{name: orders, type: quorum}]')

  it('fails if the broker gives the new queue other settings than planned', async () => {
    useFakeClock()
    const broker = new FakeBroker('3.13.7')
    broker.addQueue('orders')
    broker.on(
      /^DELETE \/queues\/orders$/,
      () => void broker.policies.set('ttl', createPolicy('ttl', {'message-ttl': 9})),
    )
    expect(await run('apply', toQuorum(), '--replace')).toMatchObject({
      exitCode: 3,
      stdout: expect.stringContaining('the queue exists, but its message-ttl is not as planned'),
    })
  })

  it('needs no flag for a limit that the file requests, if the queue is empty', async () => {
    new FakeBroker('3.13.7').addQueue('orders')
    const file = writeDefinitionsFile('queues: [{name: orders, type: quorum, arguments: {x-max-length: 5}}]')
    const {stdout} = await run('diff', file)
    expect(stdout).toMatch(/max-length changes from none to 5/)
    expect(stdout).toContain('To apply this, add --replace.')
  })

  it('lists the default delivery limit of the type that the file requests', async () => {
    new FakeBroker('4.2.5').addQueue('orders')
    const {stdout} = await run('diff', toQuorum())
    expect(stdout).toMatch(/delivery-limit changes from none to 20; .* is dropped/)
    expect(stdout).toContain('To apply this, add --replace.')
  })

  it('reports a queue that was deleted before its replacement', async () => {
    useFakeClock()
    const broker = new FakeBroker('3.13.7')
    broker.addQueue('orders')
    let hasExpired = false
    broker.on(/^PUT \/global-parameters/, () => {
      if (!hasExpired) hasExpired = broker.queues.delete('orders')
    })
    expect(await run('apply', toQuorum(), '--replace')).toMatchObject({
      exitCode: 3,
      stdout: expect.stringContaining('without its messages and bindings'),
    })
  })

  it('refuses in the plan to replace a quorum queue with a single active consumer', async () => {
    new FakeBroker().addQueue('orders', [], {'x-queue-type': 'quorum', 'x-single-active-consumer': true})
    expect(await run('apply', toQuorum(), '--replace')).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining('cannot be applied: a quorum queue with a single active consumer'),
    })
  })

  it('refuses a loss that the plan of --expect did not have', async () => {
    const broker = new FakeBroker('3.13.7')
    broker.addQueue('orders')
    const file = toQuorum()
    const reviewed = writeDefinitionsFile((await run('diff', file, '--formatter', 'json')).stdout)
    broker.policies.set('limit', createPolicy('limit', {'max-length': 5, overflow: 'reject-publish-dlx'}))
    expect(await run('apply', file, '--replace', '--allow-data-loss', '--expect', reviewed)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('the plan differs'),
    })
  })
})
