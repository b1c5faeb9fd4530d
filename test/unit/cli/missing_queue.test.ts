import {beforeEach, describe, expect, it} from 'vitest'
import {FakeBroker} from '../../helpers/fake_broker.js'
import {notFound} from '../../helpers/management.js'
import {mockNetwork} from '../../helpers/network.js'
import {run, withStreams} from '../../helpers/run.js'

mockNetwork()

const onTerminal = withStreams({stderr: {isTTY: true, columns: 200}})
let broker: FakeBroker
beforeEach(() => {
  broker = new FakeBroker()
  broker.addQueue('invoices')
  broker.on(/^DELETE /, () => [404, notFound])
})

describe.each(['delete_queue', 'purge_queue'])('%s of a misspelt queue', (command) => {
  it('suggests the name on a terminal, and keeps the exit code', async () => {
    const {exitCode, stderr} = await onTerminal.run(command, 'invoces')
    expect(stderr).toContain("there is no queue 'invoces' in vhost '/': did you mean 'invoices'?")
    expect(exitCode).toBe((await run(command, 'invoces')).exitCode)
  })

  it('lists no queues for a script', async () => {
    expect((await run(command, 'invoces')).stderr).not.toContain('invoices')
    expect(broker.requests).not.toContain('GET /queues')
  })

  it('suggests nothing with --if-exists', async () => {
    const {exitCode, stderr} = await onTerminal.run(command, 'invoces', '--if-exists')
    expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: expect.not.stringContaining('invoices')})
  })
})
