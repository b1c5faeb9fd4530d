// @versions main
// test/data/catalogue.json has the commands of these versions.

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterAll, describe} from 'vitest'

import {availableCommands} from '../helpers/live/catalogue.ts'
import {compareOutcomes, type KnownDifference} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {normalizeInfoKeyOrder} from '../helpers/live/tools.ts'
import {listInvalidCases, nodeCommands, splitArgs} from '../helpers/node_commands.ts'

// rabbitmqctl has the commands of enabled plugins only, and this broker has few.
const directory = mkdtempSync(join(tmpdir(), 'rmqctl-plugins-'))
afterAll(() => rmSync(directory, {recursive: true}))
const plugins = join(directory, 'enabled_plugins')
const named = ['auth_backend_cache', 'auth_backend_oauth2', 'consistent_hash_exchange', 'mqtt', 'stream', 'trust_store']
writeFileSync(plugins, `[${named.map((name) => `rabbitmq_${name}`).join(',')}].\n`)

const differences: Record<string, KnownDifference> = {
  'join_cluster --disc --ram rabbit@x': {
    reason: '4.3 has no RAM nodes',
    since: '4.3',
    exitCode: 65,
    stderr: /must be either disc or ram/,
  },
}

function exists(id: string): boolean {
  const [name = '', topic] = id.split(':').reverse()
  const tool = topic ? `rabbitmq-${topic}` : 'rabbitmqctl'
  return availableCommands.some((each) => each.name === name && each.tools.includes(tool))
}

describe('invalid arguments for node commands', () => {
  const cases = Object.keys(nodeCommands).flatMap((id) => {
    const [name = '', topic] = id.split(':').reverse()
    // rabbitmqctl crashes at this line.
    const lines = listInvalidCases(id).filter(([line]) => `${name} ${line}` !== 'eval_file x y')
    return (exists(id) ? lines : []).map(([line]) => ({
      ...(topic && {tool: `rabbitmq-${topic}`}),
      // No node has this name, so the command fails even if its arguments are accepted.
      args: ['-n', 'nosuch@localhost', '--enabled-plugins-file', plugins, name, ...splitArgs(line)],
      // Usage lines are those of the newest version.
      normalize: (text: string) => normalizeInfoKeyOrder(text).replace(/\n\nUsage\n[\s\S]*/, ''),
      ...(differences[`${name} ${line}`] && {differs: differences[`${name} ${line}`] as KnownDifference}),
    }))
  })
  compareOutcomes(broker, cases)
})
