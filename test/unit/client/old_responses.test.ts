import {expect, it} from 'vitest'
import {normalizeResponse} from '../../../src/client/old_responses.ts'
import {countsFromStatistics} from '../../../src/model/queue.ts'

const classic = {type: 'classic', [countsFromStatistics]: 'always'}

it.each([
  ['/queues', 'name,type', [{name: 'q'}], [{name: 'q', ...classic}]],
  [
    '/queues/v',
    'type,state',
    {items: [[], {state: 'down'}], page: 1},
    {
      items: [
        {...classic, state: 'running'},
        {...classic, state: 'down'},
      ],
      page: 1,
    },
  ],
  ['/queues/v/q', 'type', [], classic],
  ['/consumers/v', 'active,activity_status', [{}], [{active: true, activity_status: 'up'}]],
  ['/nodes/n', undefined, {log_file: '/log'}, {log_files: ['/log']}],
  [
    '/nodes/n',
    undefined,
    {memory: {code: 1, total: 9}, mem_calculation_strategy: 'rss'},
    {memory: {code: 1, strategy: 'rss', total: {rss: 9}}, mem_calculation_strategy: 'rss'},
  ],
  [
    '/overview',
    'product_name,product_version',
    {rabbitmq_version: '3.6.15'},
    {rabbitmq_version: '3.6.15', product_name: 'RabbitMQ', product_version: '3.6.15'},
  ],
])('completes an old response to %s with the columns %s', (path, columns, body, expected) => {
  expect(normalizeResponse(path, columns, body)).toStrictEqual(expected)
})

it.each([
  ['/queues', 'name,type', [{name: 'q', type: 'quorum'}]],
  ['/queues', 'name', [{name: 'q'}]],
  ['/queues/v', 'type', []],
  ['/queues/v/q/bindings', 'type', [{source: 'e'}]],
  ['/consumers', 'active', [{active: false}]],
  ['/nodes/n', undefined, {log_files: ['/log'], memory: {total: {rss: 9}}}],
  ['/overview', 'product_name', {product_name: 'Hare'}],
])('does not change a current response to %s with the columns %s', (path, columns, body) => {
  expect(normalizeResponse(path, columns, structuredClone(body))).toStrictEqual(body)
})
