// @versions 3.10.8 4.2.5

import {mkdtempSync, rmSync, symlinkSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {dirname, join} from 'node:path'
import {fileURLToPath} from 'node:url'
import {afterAll, beforeAll, describe, expect, inject, it} from 'vitest'
import {runPlaybooks, type TaskOutcomes} from '../helpers/ansible.ts'
import {type StartedBroker, startBroker} from '../helpers/broker/index.ts'
import {runOnCliServer, startCliServer} from '../helpers/broker/persistent_cli_server.ts'
import {createToolLink, toSortedRows} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const tools = ['rabbitmqctl', 'rabbitmq-diagnostics', 'rabbitmq-plugins', 'rabbitmq-upgrade']
const persistentCliClient = fileURLToPath(new URL('../helpers/broker/persistent_cli_client.js', import.meta.url))

/** A broker that the modules change, with the tools that they call. */
interface Side {
  broker: StartedBroker
  cliServerUrl: string
  close: () => Promise<void>
}

async function start(): Promise<Side> {
  const broker = await startBroker({version: inject('version')})
  const {url, close} = await startCliServer(broker)
  // A new node has all flags enabled, so the module would have nothing to change.
  await broker.rabbitmqctl('eval', 'rabbit_feature_flags:mark_as_enabled_locally(drop_unroutable_metric, false).')
  return {broker, cliServerUrl: url, close}
}

/** The tasks of settings.yml. The last one repeats the one before it, so it changes nothing. */
const settings = ['vhost', 'user', 'policy', 'parameter', 'global parameter', 'limits of a vhost', 'limits of a user']
const tasks = [...settings, 'feature flag', 'plugin', 'plugin, at once again']

const onBoth = (outcomes: [string, string][]) =>
  Object.fromEntries(outcomes.map(([task, outcome]) => [task, {rabbitmqctl: outcome, rmqctl: outcome}]))

/** Commands that print everything that the modules have changed. */
const lists = [
  'rabbitmqctl list_vhosts name tracing',
  'rabbitmqctl list_users',
  'rabbitmqctl authenticate_user alice s3cret',
  'rabbitmqctl list_permissions -p orders',
  'rabbitmqctl list_permissions -p /',
  'rabbitmqctl list_topic_permissions -p orders',
  'rabbitmqctl list_policies -p orders',
  'rabbitmqctl list_parameters -p orders',
  'rabbitmqctl list_global_parameters',
  'rabbitmqctl list_vhost_limits -p orders',
  'rabbitmqctl list_user_limits --user alice',
  'rabbitmqctl list_feature_flags',
  'rabbitmq-plugins list -E -m',
]

async function stateOf({cliServerUrl}: Side) {
  const outputs: Record<string, string[]> = {}
  for (const line of lists) {
    const [tool = '', ...args] = line.split(' ')
    const {stdout} = await runOnCliServer(cliServerUrl, tool, args)
    outputs[line] = toSortedRows(stdout).filter((row) => !row.startsWith('internal_cluster_id'))
  }
  return outputs
}

describe("Ansible's modules, with the RabbitMQ CLI tools and with links to rmqctl", () => {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-ansible-'))
  const sides: Side[] = []
  let plays: Record<string, TaskOutcomes>[] = []

  beforeAll(async () => {
    const [rabbitmqctl, rmqctl] = await Promise.all([start(), start()])
    sides.push(rabbitmqctl, rmqctl)
    for (const tool of tools) symlinkSync(persistentCliClient, join(directory, tool))
    const [links = ''] = tools.map((tool) => dirname(createToolLink(tool)))
    const pathFrom = (first: string) => `${first}:${process.env.PATH}`
    const persistentCliEnv = ({broker, cliServerUrl}: Side) => ({
      CLI_SERVER_URL: cliServerUrl,
      CLI_SERVER_NODE: broker.node,
    })
    const environments = {
      rabbitmqctl: {...persistentCliEnv(rabbitmqctl), PATH: pathFrom(directory)},
      rmqctl: {
        ...persistentCliEnv(rmqctl),
        PATH: pathFrom(links),
        XDG_CONFIG_HOME: '/nonexistent',
        RMQCTL_URL: rmqctl.broker.url,
        RMQCTL_VIA: `env 'PATH=${pathFrom(directory)}'`,
      },
    }
    plays = await runPlaybooks(['settings', 'settings', 'maintenance'], environments, directory)
  }, 1_500_000)

  afterAll(async () => {
    await Promise.all(sides.map(({close}) => close()))
    await Promise.all(sides.map(({broker}) => broker.stop()))
    rmSync(directory, {recursive: true})
  })

  it('make the same changes in the first run', () => {
    // From 4.0 on, the feature flag is required, so it cannot be disabled first.
    const isUnchanged = (task: string) => task.endsWith('again') || (task === 'feature flag' && isVersionAtLeast('4.0'))
    const outcomes = tasks.map((task): [string, string] => [task, isUnchanged(task) ? 'unchanged' : 'changed'])
    expect(plays[0]).toEqual(onBoth(outcomes))
  })

  it('change nothing in the second run', () => {
    expect(plays[1]).toEqual(onBoth(tasks.map((task) => [task, 'unchanged'])))
  })

  it('take a node out of service and back', () => {
    const outcomes: [string, string][] = [
      ['drain', 'changed'],
      ['drain again', 'unchanged'],
      ['revive', 'changed'],
      ['revive again', 'unchanged'],
    ]
    expect(plays[2]).toEqual(onBoth(outcomes))
  })

  it('leave the same state', async () => {
    const [rabbitmqctl, rmqctl] = await Promise.all(sides.map(stateOf))
    expect(rmqctl).toEqual(rabbitmqctl)
  })
})
