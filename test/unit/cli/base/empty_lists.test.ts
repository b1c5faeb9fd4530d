import {describe, expect, it} from 'vitest'
import {FakeBroker} from '../../../helpers/fake_broker.ts'
import {management, notFound} from '../../../helpers/management.ts'
import {mockNetwork, useSettledStatistics} from '../../../helpers/network.ts'
import {run, runAs} from '../../../helpers/run.ts'

mockNetwork()
useSettledStatistics()

/** A broker whose only virtual host, `orders`, has nothing but its built-in exchanges. */
function serveEmptyVhost(tags = ['administrator']) {
  const broker = new FakeBroker()
  broker.on(/^GET \/whoami$/, () => [200, {name: 'guest', tags}])
  broker.on(/^GET \/users\/guest\/permissions$/, () => [200, [{vhost: 'orders'}]])
  broker.on(/^GET \/.*\/ordres(\/|$)/, () => [404, notFound])
  broker.on(/^GET \/permissions\/orders\/guest$/, () => [200, {vhost: 'orders', configure: '', write: '', read: ''}])
  broker.on(/^GET \/vhosts$/, () => [200, [{name: 'orders'}]])
  broker.on(/^GET \/vhosts\/orders$/, () => [200, {name: 'orders'}])
  broker.on(/^GET \/exchanges(\/orders)?$/, () => [200, [{name: '', vhost: 'orders'}]])
  broker.on(/^GET \/exchanges\/orders\/amq.default$/, () => [200, {name: ''}])
  broker.on(/^GET \/(vhosts\/orders\/)?(queues|bindings|connections|shovels|federation-links|stream)\b/, () => [
    200,
    [],
  ])
  return broker
}

describe('a list of a virtual host that does not exist', () => {
  describe.each(['list_queues', 'list_bindings', 'list_connections', 'shovel_status', 'federation_status'])(
    '%s',
    (id) => {
      it.each(['--json', '--formatter=json', '-o=csv', '--silent'])('has a hint on stderr with %s', async (option) => {
        serveEmptyVhost()
        const existing = await run(id, '-p', 'orders', option)
        expect(existing).toMatchObject({exitCode: 0, stderr: ''})
        expect(await run(id, '-p', 'ordres', option)).toEqual({
          ...existing,
          stderr: "Virtual host 'ordres' does not exist\nDid you mean 'orders'?\n",
        })
      })
    },
  )

  it('is printed without the hint if the lookup fails', async () => {
    management().get('/api/vhosts/ordres').query(true).reply(500)
    management().get('/api/bindings/ordres').query(true).reply(404, notFound)
    expect(await run('list_bindings', '-p', 'ordres', '--json')).toEqual({exitCode: 0, stdout: '[\n]\n', stderr: ''})
  })

  it('has no hint in compatibility mode', async () => {
    const broker = serveEmptyVhost()
    expect(await runAs('rabbitmqctl', {}, '-s', 'list_queues', '-p', 'ordres')).toEqual({
      exitCode: 0,
      stdout: '',
      stderr: '',
    })
    expect(broker.requests).not.toContain('GET /vhosts/ordres')
  })
})

describe('an empty list of a user without the monitoring tag', () => {
  it.each([
    ['list_queues', ''],
    ['list_bindings', ''],
    ['list_connections', 'Note: the list is limited'],
    ['list_stream_consumers', 'Note: the list is limited'],
  ])('has a note only if it may be incomplete: %s', async (id, note) => {
    serveEmptyVhost(['management'])
    const {exitCode, stderr} = await run(id, '-p', 'orders')
    expect({exitCode, note: stderr.replace(/ to objects .*\n/, '')}).toEqual({exitCode: 0, note})
  })
})
