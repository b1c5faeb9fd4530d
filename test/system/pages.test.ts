import {afterAll, afterEach, beforeAll, beforeEach, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.js'
import {type Broker, type Cluster, startCluster} from '../helpers/broker/index.js'
import {GuideRunner} from '../helpers/live/guide_runner.js'
import {pages, parseSteps} from '../helpers/pages.js'

// doctor and check_upgrade would find what other tests leave on a shared broker.
let cluster: Cluster
let broker: Broker
beforeAll(async () => {
  cluster = await startCluster({version: inject('version'), size: 1})
  broker = cluster.nodes[0]
})
afterAll(() => cluster?.stop())

const queues = `
  rmqctl declare_queue --vhost orders invoices
  rmqctl declare_queue --vhost orders failed`

const threeInvoices = `${queues}
  seq 3 | rmqctl publish_message --vhost orders --routing-key invoices --each-line -`

const endpoints = '"src-uri": "amqp:///orders", "dest-uri": "amqp:///orders"'

/** The prerequisites of the pages. */
const prepared: Record<string, string> = {
  'docs/guides/bulk-operations.md': `${threeInvoices}
    for number in 1 2 3; do rmqctl declare_queue --vhost orders tmp.$number; done
    rmqctl publish_message --vhost orders --routing-key tmp.3 hello`,
  'docs/guides/configuration-drift.md': `
    rmqctl declare_queue --vhost orders invoices
    rmqctl set_policy --vhost orders limit '^invoices$' '{"max-length":1000}'`,
  'docs/guides/definitions.md': `
    rmqctl add_vhost reports
    rmqctl set_permissions --vhost reports guest '.*' '.*' '.*'
    rmqctl declare_queue --vhost reports daily
    rmqctl declare_queue --vhost reports weekly
    rmqctl publish_message --vhost reports --routing-key weekly hello
    rmqctl set_parameter --vhost reports shovel export '{"src-uri": "amqp:///reports", "src-queue": "daily", "dest-uri": "amqp:///reports", "dest-exchange": "amq.fanout"}'`,
  'docs/guides/managed-brokers.md': queues,
  'docs/guides/policies.md': threeInvoices,
  'docs/guides/shovels-and-federation.md': `
    rmqctl declare_queue --vhost orders paid
    rmqctl declare_queue --vhost orders archive`,
  'docs/guides/terminal.md': threeInvoices,
  'docs/guides/troubleshooting.md': `${threeInvoices}
    rmqctl set_policy --vhost orders retry '^invoices$' '{"dead-letter-exchange":"","dead-letter-routing-key":"failed"}'
    rmqctl await check_queue --vhost orders invoices consumers=0`,
  'docs/guides/upgrade.md': `${queues}
    rmqctl declare_queue --vhost orders --transient tmp`,
  // The shovel is a consumer.
  'docs/guides/scripting.md': `
    rmqctl declare_queue --vhost orders --type quorum invoices
    rmqctl set_parameter --vhost orders shovel s '{${endpoints}, "src-queue": "invoices", "dest-queue": "paid"}'
    rmqctl await check_queue --vhost orders invoices --min consumers=1`,
}

/** Other tests run these pages, on a stock broker, with TLS or on several nodes. */
const excluded = [
  'README.md',
  'docs/getting-started.md',
  'docs/guides/docker.md',
  'docs/guides/tls.md',
  'docs/guides/replace-rabbitmqctl.md',
  'docs/guides/clustering.md',
  'docs/guides/blue-green-migration.md',
]

for (const [page, text] of Object.entries(pages)) {
  if (parseSteps(text).length === 0 || excluded.includes(page)) continue
  describe(page, () => {
    let guide: GuideRunner
    beforeEach(async () => {
      await callApi(broker, 'PUT', '/vhosts/orders')
      await callApi(broker, 'PUT', '/permissions/orders/guest', {configure: '.*', write: '.*', read: '.*'})
      guide = new GuideRunner(broker, text)
      expect(await guide.run(prepared[page] ?? '')).toMatchObject({exitCode: 0})
    })
    afterEach(async () => {
      // On 3.10.8, a shovel can outlive its virtual host, and would declare its queues for the next page.
      for (const shovel of ['orders/s', 'orders/archiver', 'reports/export'])
        await callApi(broker, 'DELETE', `/parameters/shovel/${shovel}`)
      for (const path of ['/vhosts/orders', '/vhosts/reports', '/queues/%2F/invoices', '/users/billing'])
        await callApi(broker, 'DELETE', path)
      guide.remove()
    })

    it('has examples that run in order and print the documented output', async () => {
      await guide.expectStepsToMatch()
    })
  })
}
