// @versions 3.10.8 4.2.5

import {describe, expect} from 'vitest'

import {callApi} from '../../helpers/broker/api.ts'
import {it} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {broker} from '../../helpers/live/shared_broker.ts'

const numbers = (count: number) => Array.from({length: count}, (_, at) => `${at}`)

describe.concurrent.each(['classic', 'quorum'])('a %s queue', (type) => {
  it('with the failures of NServiceBus is replayed in order, once that is confirmed', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    for (const name of ['sales', 'billing', 'error']) await declare(name, '--type', type)
    await fillQueue(broker, vhost, 'error', 1050, {headers: {'NServiceBus.FailedQ': 'sales'}})
    await fillQueue(broker, vhost, 'error', 40, {headers: {'NServiceBus.FailedQ': 'billing'}})
    await fillQueue(broker, vhost, 'error', 50, {headers: {'NServiceBus.FailedQ': 'deleted'}})
    expect((await rmqctl('requeue_messages', 'error')).stderr).toMatch(/\n {2}sales\n.*--yes/)
    expect(await rmqctl('requeue_messages', 'error', '--yes')).toMatchObject({
      exitCode: 3,
      stdout: "40 messages requeued to 'billing'\n1050 messages requeued to 'sales'\n50 messages remained in 'error'\n",
    })
    for (const [name, count] of Object.entries({sales: 1050, billing: 40, error: 50}))
      expect(await drainQueue(broker, vhost, name)).toEqual(numbers(count))
  })

  it('with the faults of MassTransit is replayed by exception type', async ({isolatedVhost}) => {
    const {vhost, segment, rmqctl, declare} = isolatedVhost
    for (const name of ['sales', 'sales_error']) await declare(name, '--type', type)
    const address = {'MT-Fault-InputAddress': `rabbitmq://mq/${segment}/sales?bind=true`}
    await fillQueue(broker, vhost, 'sales_error', 50, {headers: {...address, 'MT-Fault-ExceptionType': 'Bug'}})
    await fillQueue(broker, vhost, 'sales_error', 40, {headers: {...address, 'MT-Fault-ExceptionType': 'Timeout'}})
    expect(await rmqctl('requeue_messages', 'sales_error', '--header', 'MT-Fault-ExceptionType=Timeout')).toMatchObject(
      {
        exitCode: 0,
        stdout: "40 messages requeued to 'sales'\n50 messages remained in 'sales_error'\n",
      },
    )
    expect(await drainQueue(broker, vhost, 'sales')).toEqual(numbers(40))
    expect(await drainQueue(broker, vhost, 'sales_error')).toEqual(numbers(50))
  })

  it('with the failures of Spring is replayed to one consumer group', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    for (const group of ['paid.mail', 'paid.audit']) {
      await declare(`${group}.dlq`, '--type', type)
      await declare(
        group,
        '--argument',
        'x-dead-letter-exchange=',
        '--argument',
        `x-dead-letter-routing-key=${group}.dlq`,
      )
      await rmqctl('declare_binding', 'amq.fanout', group)
    }
    const headers = {'x-original-exchange': 'amq.fanout', 'x-original-routingKey': 'paid'}
    await fillQueue(broker, vhost, 'paid.mail.dlq', 40, {headers})
    await fillQueue(broker, vhost, 'paid.mail.dlq', 2)
    // A peek at a quorum queue cannot show that all messages had the same key.
    const options = type === 'quorum' ? ['--yes'] : []
    expect(await rmqctl('requeue_messages', 'paid.mail.dlq', ...options)).toMatchObject({exitCode: 3})
    for (const [name, count] of Object.entries({'paid.mail': 40, 'paid.audit': 0, 'paid.mail.dlq': 2}))
      expect(await drainQueue(broker, vhost, name)).toEqual(numbers(count))
  })

  it('has messages moved by a number of any AMQP type', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    for (const name of ['jobs', 'parked']) await declare(name, '--type', type)
    for (const tries of [3, '3', {'!': 'double', value: 3}, {'!': 'long', value: 3}, 3.5])
      await fillQueue(broker, vhost, 'jobs', 1, {headers: {tries}})
    expect(await rmqctl('move_messages', 'jobs', 'parked', '--header', 'tries=3')).toMatchObject({
      stdout: '4 messages moved\n',
    })
    expect(await drainQueue(broker, vhost, 'parked')).toHaveLength(4)
  })

  it('has messages moved to another vhost by a numeric x- header', async ({isolatedVhost, onTestFinished}) => {
    const {vhost, segment, rmqctl, declare} = isolatedVhost
    await callApi(broker, 'PUT', `/vhosts/${segment}-to`, {})
    onTestFinished(async () => void (await callApi(broker, 'DELETE', `/vhosts/${segment}-to`)))
    await callApi(broker, 'PUT', `/queues/${segment}-to/parked`, {durable: true})
    await declare('jobs', '--type', type)
    await fillQueue(broker, vhost, 'jobs', 50, {headers: {'x-retries': 1}})
    await fillQueue(broker, vhost, 'jobs', 5, {headers: {'x-retries': 3}})
    const options = ['--to-vhost', `${vhost}-to`, '--header', 'x-retries=3']
    expect(await rmqctl('move_messages', 'jobs', 'parked', ...options)).toMatchObject({stdout: '5 messages moved\n'})
    expect(await drainQueue(broker, `${vhost}-to`, 'parked')).toEqual(numbers(5))
    expect(await drainQueue(broker, vhost, 'jobs')).toEqual(numbers(50))
  })
})
