import {beforeEach, describe, expect, it} from 'vitest'
import {FakeBroker} from '../../helpers/fake_broker.ts'
import {notFound} from '../../helpers/management.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {run, withStreams} from '../../helpers/run.ts'

mockNetwork()

const onTerminal = withStreams({stderr: {isTTY: true, columns: 200}})
let broker: FakeBroker
beforeEach(() => {
  broker = new FakeBroker()
  broker.addQueue('invoices')
  broker.on(/^DELETE .*real/, () => [204])
  broker.on(/^DELETE /, () => [404, notFound])
})

describe.each(['delete_queue', 'purge_queue'])('%s of a misspelt queue', (command) => {
  it('suggests the name on a terminal, and keeps the exit code', async () => {
    const {exitCode, stderr} = await onTerminal.run(command, 'invoces')
    expect(stderr).toContain("there is no queue 'invoces' in vhost '/': did you mean 'invoices'?")
    expect(exitCode).toBe((await run(command, 'invoces')).exitCode)
  })

  it('lists no queues for a script', async () => {
    const {stderr} = await run(command, 'invoces')
    expect(stderr).toMatch(/was not found|No such queue/)
    expect(stderr).not.toContain('invoices')
    expect(broker.requests).not.toContain('GET /queues')
  })

  it('suggests nothing with --if-exists', async () => {
    const {exitCode, stderr} = await onTerminal.run(command, 'invoces', '--if-exists')
    expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: expect.not.stringContaining('invoices')})
  })
})

describe('a pattern in place of a name', () => {
  it.each([
    ['purge_queue', 'notif*', '^notif'],
    ['delete_queue', '*.dead', '\\.dead$'],
    ['delete_exchange', 'a?c', '^a.c$'],
    ['delete_user', '*', '.*'],
    ['clear_policy', '^ha-', '^ha-'],
    ['list_queues', 'a*', '^a'],
    ['list_users', 'a*', '^a'],
  ])('%s %s suggests --match %s, except in compatibility mode', async (command, name, pattern) => {
    expect((await run(command, name)).stderr).toContain(`use --match '${pattern}' instead`)
    expect((await onTerminal.runAs('rabbitmqctl', {}, command, name)).stderr).not.toContain('use --match')
  })

  it.each([
    ['plain', 65],
    ['a* --json', 65],
    ['a* --if-exists', 0],
  ])('gets no hint: %s', async (line, exitCode) => {
    expect(await run('purge_queue', ...line.split(' '))).toMatchObject({
      exitCode,
      stderr: expect.not.stringContaining('--match'),
    })
  })

  it('gets no hint if a queue has that name', async () => {
    broker.addQueue('real*')
    expect(await run('purge_queue', 'real*')).toMatchObject({exitCode: 0, stderr: ''})
  })
})
