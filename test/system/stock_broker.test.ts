// @versions 3.13.7 4.2.5 4.3

import {mkdirSync, rmSync, writeFileSync} from 'node:fs'
import {connect, createServer} from 'node:net'
import {join} from 'node:path'
import {pipeline} from 'node:stream'
import {afterAll, beforeAll, describe, expect, inject, it, onTestFinished} from 'vitest'
import {parse} from 'yaml'
import {shellJoin} from '../../src/lib/shell_quote.ts'
import {callApi} from '../helpers/broker/api.ts'
import {type StartedBroker, startBroker} from '../helpers/broker/index.ts'
import {GuideRunner} from '../helpers/live/guide_runner.ts'
import {pages, parseCodeBlocks, readSection} from '../helpers/pages.ts'
import {findUnusedPort, Servers} from '../helpers/servers.ts'

/** The broker does not listen on this address, so only the relayed ports are open there. */
const dockerHost = '127.0.0.77'
const relays = new Servers()
let broker: StartedBroker
let url: string
/** How many more connections the relay closes, as Docker does while a container boots. */
let droppedConnections = 0

function publishPort(port: number) {
  const relay = createServer((socket) => {
    if (droppedConnections-- > 0) socket.destroy()
    else pipeline(socket, connect(port, '127.0.0.1'), socket, () => {})
  })
  return relays.listen(relay, port, dockerHost)
}

beforeAll(async () => {
  broker = await startBroker({
    version: inject('version'),
    isStock: true,
    hasDefaultIntervals: true,
    hasHostNames: true,
    plugins: ['rabbitmq_prometheus'],
    config: ['prometheus.tcp.ip = 127.0.0.1', `prometheus.tcp.port = ${await findUnusedPort()}`],
  })
  await publishPort(broker.amqpPort)
  url = `http://${dockerHost}:${await publishPort(Number(new URL(broker.url).port))}`
})
afterAll(async () => {
  await relays.close()
  await broker?.stop()
})

/** Opens a shell whose only setting is the URL, with RabbitMQ's own tools and a stand-in for `docker exec` in PATH. */
async function openShell(page = '') {
  const shell = new GuideRunner({...broker, url}, page)
  onTestFinished(async () => {
    shell.remove()
    for (const path of ['/vhosts/orders', '/vhosts/shop', '/users/billing', '/users/app'])
      await callApi(broker, 'DELETE', path)
  })
  rmSync(join(shell.directory, '.config'), {recursive: true})
  const {prefix, bin, env} = broker.tools
  const variables = Object.entries({...env, PATH: `${bin}:${env.PATH}`}).map(([name, value]) => `${name}=${value}`)
  const onNode = `exec env -i ERL_ZFLAGS="$ERL_ZFLAGS" ${shellJoin([...variables, ...prefix])} env`
  const programs = {
    docker: `[ "$1" != compose ] || shift\n[ "$1" = exec ] || exit 125\nshift 3\n${onNode} "$@"`,
    rabbitmqctl: `${onNode} rabbitmqctl "$@"`,
  }
  mkdirSync(join(shell.directory, 'sbin'))
  for (const [name, script] of Object.entries(programs))
    writeFileSync(join(shell.directory, 'sbin', name), `#!/bin/sh\n${script}\n`, {mode: 0o755})
  await shell.run(`export RMQCTL_URL=${url} PATH="$HOME/sbin:$PATH"`)
  return shell
}

async function expectSuccess(shell: GuideRunner, script: string): Promise<string> {
  const {exitCode, output} = await shell.run(script)
  expect(exitCode, output).toBe(0)
  return output
}

describe('a stock broker in a container', () => {
  it('runs the examples of README.md', async () => {
    await (await openShell(pages['README.md'])).expectStepsToMatch()
  })

  it('runs the examples of docs/getting-started.md', async () => {
    await (await openShell(pages['docs/getting-started.md'])).expectStepsToMatch()
  })

  it('is awaited with the command that an error suggests while it boots', async () => {
    const shell = await openShell()
    droppedConnections = 8
    expect(await shell.run('rmqctl list_users')).toEqual({
      exitCode: 69,
      output: expect.stringMatching(/booting.*await_startup/),
    })
    await expectSuccess(shell, 'rmqctl await_startup; rmqctl list_users')
  })

  it('passes check_port_connectivity, from outside with a warning', async () => {
    const shell = await openShell()
    const command = 'rmqctl diagnostics check_port_connectivity'
    expect(await expectSuccess(shell, command)).toContain('Warning: cannot connect to')
    expect(await expectSuccess(shell, `${command} --via 'docker exec -i mq'`)).not.toContain('Warning')
  })

  it('runs the examples and the CI jobs of the Docker guide', async () => {
    const page = pages['docs/guides/containers.md'] ?? ''
    const shell = await openShell(page)
    onTestFinished(async () => {
      await broker.tool('rabbitmq-plugins', ['disable', 'rabbitmq_shovel'])
    })
    await shell.expectStepsToMatch()
    const [github, gitlab] = parseCodeBlocks(page)
      .filter(({language}) => language === 'yaml')
      .map(({text}) => parse(text.replaceAll(/\$\{\{.*?\}\}/g, 'mq')))
    const jobs: string[][] = [github.jobs.test.steps.map(({run = ''}) => run), gitlab.test.script]
    for (const lines of jobs) {
      await callApi(broker, 'DELETE', '/vhosts/shop')
      await expectSuccess(shell, ['unset RMQCTL_VIA', ...lines.filter((line) => line.startsWith('rmqctl '))].join('\n'))
      expect(await callApi(broker, 'GET', '/queues/shop/invoices')).toMatchObject({body: {type: 'quorum'}})
    }
  })
})

describe("a script on a stock broker's host", () => {
  const createOrders = `
    rmqctl add_vhost orders
    rmqctl set_permissions -p orders guest '.*' '.*' '.*'
    for queue in invoices failed; do rmqctl declare_queue -p orders $queue; done
    seq 3 | rmqctl publish_message -p orders --routing-key invoices --each-line -`

  async function openShellWithLink() {
    const shell = await openShell()
    const link = 'mkdir links; ln -s ~/bin/rmqctl links/rabbitmqctl; export PATH="$HOME/links:$PATH" RMQCTL_VIA=local'
    await expectSuccess(shell, `${createOrders}\n${link}`)
    return shell
  }

  it('runs as the guide to replacing rabbitmqctl shows', async () => {
    const shell = await openShell(readSection('docs/guides/replacing-the-tools.md', 'Replace rabbitmqctl'))
    await shell.expectStepsToMatch()
  })

  it('purges and deletes a queue without permissions', async () => {
    const script = `
      rabbitmqctl -q clear_permissions -p orders guest
      rabbitmqctl purge_queue -p orders invoices 2>/dev/null
      rabbitmqctl -q delete_queue -p orders invoices 2>/dev/null`
    expect(await expectSuccess(await openShellWithLink(), script)).toMatch(
      /^Purging queue 'invoices' in vhost 'orders' ...\nQueue was successfully deleted with 0 /,
    )
  })

  it('continues after it has changed the password of the login', async () => {
    const script = 'rabbitmqctl -q change_password guest bunny; rabbitmqctl change_password guest guest'
    expect(await expectSuccess(await openShellWithLink(), script)).toMatch(
      /^Note: .*login.*\nChanging password for user "guest" ...\n$/,
    )
  })

  it('fails for a missing tag', async () => {
    const script = `
      rabbitmqctl add_user app bunny
      rabbitmqctl set_user_tags app monitoring
      RMQCTL_USERNAME=app RMQCTL_PASSWORD=bunny rabbitmqctl set_policy -p orders limit . '{"max-length":1}'`
    expect(await (await openShellWithLink()).run(script)).toMatchObject({exitCode: 77})
  })

  it('stops and starts the application', async () => {
    const script = 'rabbitmqctl stop_app; rabbitmqctl start_app; rabbitmqctl await_startup; rabbitmqctl list_vhosts'
    expect(await expectSuccess(await openShellWithLink(), script)).toMatch(/^Stopping.*\nStarting.*\norders\n$/s)
  })
})
