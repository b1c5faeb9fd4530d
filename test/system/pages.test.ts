import {afterAll, afterEach, beforeAll, beforeEach, describe, expect, inject, it} from 'vitest'

import {callApi} from '../helpers/broker/api.js'
import {type Broker, type Cluster, startCluster} from '../helpers/broker/index.js'
import {GuideRunner, toOutputPattern} from '../helpers/live/guide_runner.js'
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

const endpoints = '"src-uri": "amqp:///orders", "dest-uri": "amqp:///orders"'

const isNew = 'rmqctl config remove default'

/** The prerequisites of the pages. */
const prepared: Record<string, string> = {
  'README.md': `
    rmqctl declare_queue invoices
    rmqctl set_cluster_name production
    ${isNew}
    export RMQCTL_URL=https://mq.example`,
  'docs/getting-started.md': isNew,
  'docs/guides/definitions.md': `
    rmqctl add_vhost reports
    rmqctl set_permissions --vhost reports guest '.*' '.*' '.*'
    rmqctl declare_queue --vhost reports daily
    rmqctl set_parameter --vhost reports shovel export '{"src-uri": "amqp:///reports", "src-queue": "daily", "dest-uri": "amqp:///reports", "dest-exchange": "amq.fanout"}'`,
  'docs/guides/replace-rabbitmqctl.md': queues,
  'docs/guides/troubleshooting.md': queues,
  'docs/guides/upgrade.md': queues,
  // The shovel is a consumer.
  'docs/guides/scripting.md': `
    rmqctl declare_queue --vhost orders --type quorum invoices
    rmqctl set_parameter --vhost orders shovel s '{${endpoints}, "src-queue": "invoices", "dest-queue": "paid"}'
    rmqctl await check_queue --vhost orders invoices --min consumers=1`,
}

/** Other tests run these pages, on several nodes or clusters. */
const excluded = ['docs/guides/clustering.md', 'docs/guides/blue-green-migration.md']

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
      for (const path of ['/vhosts/orders', '/vhosts/reports', '/queues/%2F/invoices', '/users/billing'])
        await callApi(broker, 'DELETE', path)
      guide.remove()
    })

    it('has examples that run in order and print the documented output', async () => {
      for (const step of guide.steps) {
        const {exitCode, output} = await guide.runStep(step)
        expect(exitCode, `${step.script}\n${output}`).toBe(step.exitCode)
        if (step.output) expect(output).toMatch(toOutputPattern(step.output))
      }
    })
  })
}
