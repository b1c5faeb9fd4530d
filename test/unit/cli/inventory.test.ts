import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'

import {Command} from '@oclif/core/command'
import {describe, expect, it} from 'vitest'
import {ApiCommand} from '../../../src/cli/base/api.js'
import {connectionFlags, generalFlags, ignoredFlags, tableFlags} from '../../../src/cli/parser/flags.js'
import {blockNetwork} from '../../helpers/network.js'
import {root} from '../../helpers/paths.js'
import {run} from '../../helpers/run.js'
import {manifest} from '../../helpers/sources.js'

blockNetwork()

const {commands} = manifest

interface Original {
  name: string
  tools: string[]
  class: 'full' | 'partial' | 'none'
  local?: boolean
}
const catalogue: Original[] = JSON.parse(readFileSync(join(root, 'test/data/catalogue.json'), 'utf8'))
const nameOf = (id: string) => id.split(':').at(-1) ?? ''

const idsIn = (directory: string, ending: string) =>
  readdirSync(join(root, directory), {recursive: true, encoding: 'utf8'})
    .filter((file) => file.endsWith(ending))
    .map((file) => file.slice(0, -ending.length).replaceAll(/[\\/]/g, ':'))
    .sort()

describe('the manifest', () => {
  it('has an entry for each file, and a test for each command that the API serves', () => {
    expect(Object.keys(commands)).toEqual(idsIn('src/commands', '.ts'))
    const served = Object.keys(commands).filter((id) => !commands[id]?.viaReason)
    expect(idsIn('test/commands', '.test.ts')).toEqual([...served, 'node_commands'].sort())
  })

  it('marks commands that none of the six tools has as our own', () => {
    const toolOf = (id: string) => (id.includes(':') ? `rabbitmq-${id.split(':')[0]}` : 'rabbitmqctl')
    const isOriginal = (id: string) =>
      catalogue.some(({name, tools}) => name === nameOf(id) && tools.includes(toolOf(id)))
    for (const {id, aliases, isExtension = false} of Object.values(commands))
      expect({id, isOwn: isExtension}).toEqual({id, isOwn: ![id, ...aliases].some(isOriginal)})
  })

  it('uses each name only once', () => {
    const names = Object.values(commands).flatMap(({id, aliases}) => [id, ...aliases])
    expect(names).toEqual([...new Set(names)])
  })
})

describe('the catalogue of the six tools', () => {
  const topics = ['diagnostics', 'queues', 'streams', 'plugins', 'upgrade']
  const ids = new Set(Object.values(commands).flatMap(({id, aliases}) => [id, ...aliases]))

  for (const {name, tools} of catalogue.filter(
    (each) => each.class !== 'none' || !each.local || each.name === 'exec',
  )) {
    it(`has ${name} in ${tools.join(' and ')}`, () => {
      for (const tool of tools) {
        const topic = topics.find((each) => tool === `rabbitmq-${each}`)
        expect(ids).toContain(topic ? `${topic}:${name}` : name)
      }
    })
  }
})

const classOf = async (id: string) =>
  (await import(new URL(`../../../src/commands/${id.replace(':', '/')}.ts`, import.meta.url).href)).default

/** The names of rmqctl's classes above a command, the nearest first. */
function basesOf(Class: object): string[] {
  const Base = Object.getPrototypeOf(Class)
  return Base === Command ? [] : [Base.name, ...basesOf(Base)]
}

it('has ten base classes', async () => {
  const classes = await Promise.all(Object.keys(commands).map(classOf))
  const names = 'Action Api Base Check Config List Migration Removal Via Wait'.split(' ')
  expect([...new Set(classes.flatMap(basesOf))].sort()).toEqual(names.map((name) => `${name}Command`))
})

describe.each(Object.values(commands))('$id', ({id, aliases, summary, description, usage, section, ...entry}) => {
  const name = nameOf(id)

  it('has a class with its name', async () => {
    const Class = await classOf(id)
    const words = name.split('_').map((word) => word.slice(0, 1).toUpperCase() + word.slice(1))
    // The class cannot be named `Set`, like JavaScript's own.
    expect(Class.name).toBe(name === 'set' ? 'SetPlugins' : words.join(''))
  })

  it('has at most three base classes', async () => {
    expect(basesOf(await classOf(id)).length).toBeLessThanOrEqual(3)
  })

  it('declares whether it reads or writes', async () => {
    expect((await classOf(id)).effect).toBeOneOf(['read', 'write'])
  })

  it('names the command that shows its changes', async () => {
    const Class = await classOf(id)
    const {verifyWith} = Class as {verifyWith?: string}
    // A batch has the changes of its lines.
    const isChange = Class.prototype instanceof ApiCommand && Class.effect === 'write' && id !== 'batch'
    expect(verifyWith !== undefined).toBe(isChange)
    if (verifyWith === undefined) return
    const [first = '', ...others] = verifyWith.split(' ')
    const isTopic = commands[first] === undefined
    const columns = isTopic ? others.slice(1) : others
    expect(Object.keys((await classOf(isTopic ? `${first}:${others[0]}` : first)).columns ?? {})).toEqual(
      expect.arrayContaining(columns),
    )
  })

  it('has the same name in every tool', () => {
    for (const alias of entry.isExtension ? [] : aliases)
      expect(alias).toMatch(new RegExp(`^(diagnostics|queues|streams|plugins|upgrade):${name}$`))
  })

  it('has an imperative summary', () => {
    for (const text of [summary, description ?? summary]) {
      expect(text).toMatch(/^[A-Z][a-z]*(?:[^s\W]|ss) .*[^.]$/)
    }
  })

  it('has an example', () => {
    expect(`${usage} `.startsWith(`${name} `)).toBe(true)
    expect(entry.examples).not.toEqual([])
    for (const example of entry.examples) expect(example).toMatch(/^<%= config\.bin %> <%= command\.id %>/)
  })

  it('describes its arguments and its options', () => {
    for (const arg of Object.values(entry.args)) expect(arg.description).toMatch(/^[A-Z].*[^.]$/)
    for (const flag of Object.values(entry.flags)) {
      if (flag.hidden) continue
      expect(flag.summary).toMatch(/^[A-Z].*[^.]$/)
      expect(flag.helpValue !== undefined).toBe(flag.type === 'option')
    }
  })

  it('belongs to a section', () => {
    expect(section).toMatch(/^[A-Z]/)
  })

  it('prints help under each of its names, with usage, options and an example', async () => {
    for (const words of [id, ...aliases].map((each) => each.split(':'))) {
      const {exitCode, stdout, stderr} = await run('help', ...words)
      expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: ''})
      const [topic = ''] = words.length > 1 ? words : []
      expect(stdout).toContain(`Usage: rmqctl ${topic && `${topic} `}${usage}\n`)
      for (const {name, hidden} of Object.values(entry.flags)) if (!hidden) expect(stdout).toContain(`--${name}`)
      expect(stdout).toContain(`\n\nExamples\n  rmqctl ${words.join(' ')}`)
    }
  })

  it('documents the permissions that it needs, and what the API lacks', () => {
    const original =
      entry.isExtension || entry.viaReason
        ? undefined
        : catalogue.find((each) => each.name === name && each.class !== 'none')
    if (original && !original.local && name !== 'authenticate_user') expect(entry.access).toMatch(/^the .*[^.]$/)
    if (original?.class === 'partial') expect(entry.limitation).toMatch(/[^.]$/)
  })
})

describe('the options that every command takes', () => {
  /** The file begins with a comment about its source. */
  const original = readFileSync(join(root, 'test/data/original_options.txt'), 'utf8').split('\n')
  const ofOriginal = {...generalFlags, ...ignoredFlags, ...tableFlags}

  for (const [name, flag] of Object.entries<{char?: string | undefined}>(connectionFlags)) {
    it(`include --${name}, which the original lacks, without a short form`, () => {
      expect(original).not.toContain(`--${name}`)
      expect(flag.char).toBeUndefined()
    })
  }

  for (const [name, {char, aliases = []}] of Object.entries<{char?: string; aliases?: string[]}>(ofOriginal)) {
    it(`include --${name} as in the original`, () => {
      for (const option of [name, ...aliases].map((long) => `--${long}`)) expect(original).toContain(option)
      if (char) expect(original).toContain(`-${char}`)
    })
  }
})

/** These commands are about objects outside of virtual hosts, so they ignore --vhost, as the original does. */
const beyondVhosts = [
  'add_user add_vhost authenticate_user await_online_nodes await_startup change_password clear_global_parameter',
  'clear_password clear_user_limits cluster_status delete_user delete_vhost',
  'disable_vhost_deletion_protection enable_feature_flag enable_vhost_deletion_protection environment',
  'has_reached_target_cluster_size list_deprecated_features check_if_any_deprecated_features_are_used list_feature_flags',
  'list_global_parameters list_node_auth_attempt_stats list_user_limits list_users list_vhosts node_health_check ping',
  'report reset_stats_db restart_federation_link set_cluster_name set_global_parameter set_user_limits set_user_tags',
  'set_vhost_tags status update_vhost_metadata version',
  'diagnostics:alarms diagnostics:check_alarms diagnostics:check_certificate_expiration diagnostics:check_local_alarms',
  'diagnostics:check_if_cluster_has_classic_queue_mirroring_policy diagnostics:check_if_metadata_store_is_initialized',
  'diagnostics:check_if_metadata_store_is_initialized_with_data diagnostics:check_if_node_is_mirror_sync_critical',
  'diagnostics:check_if_node_is_quorum_critical diagnostics:check_port_connectivity diagnostics:check_port_listener',
  'diagnostics:check_protocol_listener diagnostics:check_running diagnostics:check_virtual_hosts',
  'diagnostics:erlang_version diagnostics:is_booting diagnostics:is_running diagnostics:listeners',
  'diagnostics:log_location diagnostics:memory_breakdown diagnostics:reset_node_auth_attempt_metrics',
  'diagnostics:check_if_new_quorum_queue_replicas_have_finished_initial_sync',
  'diagnostics:server_version plugins:directories plugins:is_enabled plugins:list wait',
  'upgrade:await_online_quorum_plus_one upgrade:await_online_synchronized_mirror upgrade:post_upgrade',
].flatMap((line) => line.split(' '))

describe('--vhost', () => {
  const served = Object.values(commands).filter(({viaReason, access}) => !viaReason && access && access !== 'no broker')

  it.each(served.filter(({isExtension}) => !isExtension).map(({id}) => id))(
    'has an effect in %s, or is refused',
    async (id) => {
      const {default: Class} = await import(
        new URL(`../../../src/commands/${id.replace(':', '/')}.ts`, import.meta.url).href
      )
      const ways = {
        takes: 'vhost' in (Class.flags ?? {}),
        narrows: 'vhost' in (Class.columns ?? {}) && !('vhost' in (Class.flags ?? {})) && !Class.isForAllVhosts,
        refuses: Class.isForAllVhosts === true,
        concernsNone: beyondVhosts.includes(id),
      }
      expect(Object.values(ways).filter(Boolean), JSON.stringify(ways)).toEqual([true])
    },
  )
})
