// A rascal application. ../frameworks.ts describes its arguments and output.
import {once} from 'node:events'

import rascal from 'rascal'

const role = process.argv[2]
const settings = JSON.parse(process.argv[3])

const waitingQueue = (seconds) => ({
  options: {arguments: {'x-message-ttl': seconds * 1000, 'x-dead-letter-exchange': 'due'}},
})

const vhost = {
  connection: {url: settings.url},
  exchanges: ['service', 'wait', 'due'],
  queues: {tasks: {}, delays: waitingQueue(settings.delaySeconds), retries: waitingQueue(settings.retrySeconds)},
  // `forward` adds QUEUE.ROUTING_KEY to the CC header, so a retry returns only if its routing key is intact.
  bindings: ['service[run] -> tasks', 'wait[delay] -> delays', 'wait[retry] -> retries', 'due[tasks.run] -> tasks'],
  publications: {
    now: {exchange: 'service', routingKey: 'run'},
    later: {exchange: 'wait', routingKey: 'run', options: {CC: ['delay', 'tasks.run']}},
    retry: {exchange: 'wait', options: {CC: ['retry']}},
  },
  subscriptions: {tasks: {queue: 'tasks'}},
}

function runTask(message, {id, kind}, ackOrNack) {
  if (kind === 'fail' && !settings.isRepaired) return ackOrNack(new Error('failed'), {strategy: 'nack'})
  if (kind !== 'succeed' && !message.properties.headers.rascal.recovery?.tasks?.forwarded)
    return ackOrNack(new Error('try again'), [
      {strategy: 'republish', attempts: 1},
      {strategy: 'forward', publication: 'retry', xDeathFix: true},
    ])
  console.log(`done ${id}`)
  ackOrNack()
}

const broker = await rascal.BrokerAsPromised.create(rascal.withDefaultConfig({vhosts: {application: vhost}}))
broker.on('error', console.error)

if (role === 'work') {
  const subscription = await broker.subscribe('tasks')
  subscription.on('subscribed', () => console.log('ready'))
  subscription.on('error', console.error).on('message', runTask)
} else {
  for (const task of settings.tasks) {
    await once(await broker.publish(task.kind === 'delay' ? 'later' : 'now', task), 'success')
    console.log(`sent ${task.id}`)
  }
  await broker.shutdown()
}
