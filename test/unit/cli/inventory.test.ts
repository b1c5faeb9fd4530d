import {globSync, readFileSync} from 'node:fs'
import {join} from 'node:path'

import {Command} from '@oclif/core/command'
import {describe, expect, it} from 'vitest'
import {ApiCommand} from '../../../src/cli/base/api.ts'
import {ListCommand} from '../../../src/cli/base/list.ts'
import {connectionFlags, generalFlags, ignoredFlags, tableFlags} from '../../../src/cli/parser/flags.ts'
import {blockNetwork} from '../../helpers/network.ts'
import {root} from '../../helpers/paths.ts'
import {run} from '../../helpers/run.ts'
import {manifest} from '../../helpers/sources.ts'

blockNetwork()

const {commands} = manifest

interface CatalogueEntry {
  name: string
  tools: string[]
  class: 'full' | 'partial' | 'none'
  local?: boolean
}
const catalogue: CatalogueEntry[] = JSON.parse(readFileSync(join(root, 'test/data/catalogue.json'), 'utf8'))
const nameOf = (id: string) => id.split(':').at(-1) ?? ''
const toolOf = (id: string) => (id.includes(':') ? `rabbitmq-${id.split(':')[0]}` : 'rabbitmqctl')

const importClass = async (id: string) =>
  (await import(new URL(`../../../src/commands/${id.replace(':', '/')}.ts`, import.meta.url).href)).default

const entries = await Promise.all(
  Object.values(commands).map(async (entry) => ({
    ...entry,
    name: nameOf(entry.id),
    Class: await importClass(entry.id),
  })),
)
type Entry = (typeof entries)[number]
const allIds = entries.flatMap(({id, aliases}) => [id, ...aliases])

/** Returns the IDs of the commands that break a rule. */
const findOffenders = (isValid: (entry: Entry) => boolean) =>
  entries.filter((entry) => !isValid(entry)).map(({id}) => id)

const idsIn = (directory: string, suffix: string) =>
  globSync(`**/*${suffix}`, {cwd: join(root, directory)})
    .map((file) => file.slice(0, -suffix.length).replaceAll(/[\\/]/g, ':'))
    .sort()

describe('the manifest', () => {
  it('has an entry for each file, and a test for each command that the API serves', () => {
    expect(allIds).toContain('diagnostics:check_alarms')
    expect(Object.keys(commands)).toEqual(idsIn('src/commands', '.ts'))
    const served = Object.keys(commands).filter((id) => !commands[id]?.viaReason)
    expect(idsIn('test/commands', '.test.ts')).toEqual([...served, 'node_commands'].sort())
  })

  it('marks the commands that no RabbitMQ CLI tool has as extensions', () => {
    const isInCatalogue = (id: string) =>
      catalogue.some(({name, tools}) => name === nameOf(id) && tools.includes(toolOf(id)))
    expect(
      findOffenders(({id, aliases, isExtension = false}) => isExtension !== [id, ...aliases].some(isInCatalogue)),
    ).toEqual([])
  })

  it('has every command of the RabbitMQ CLI tools', () => {
    const implemented = allIds.map((id) => `${toolOf(id)} ${nameOf(id)}`)
    const required = catalogue
      .filter((entry) => entry.class !== 'none' || !entry.local || entry.name === 'exec')
      .flatMap(({name, tools}) => tools.map((tool) => `${tool} ${name}`))
    expect(required).toContain('rabbitmqctl list_queues')
    expect(required.filter((command) => !implemented.includes(command))).toEqual([])
  })

  it('uses each name only once', () => {
    expect(allIds).toEqual([...new Set(allIds)])
  })
})

/** These commands are about objects outside of virtual hosts, so they ignore --vhost, as rabbitmqctl does. */
const vhostIndependentIds = [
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

/** Counts the classes between a command and oclif's `Command`. */
function countBaseClasses(Class: object): number {
  const Base = Object.getPrototypeOf(Class)
  return Base === Command ? 0 : 1 + countBaseClasses(Base)
}

/** Finds the RabbitMQ CLI command that a command implements over the API. */
const findInCatalogue = ({name, isExtension, viaReason}: Entry) =>
  isExtension || viaReason ? undefined : catalogue.find((entry) => entry.name === name && entry.class !== 'none')

const visibleFlagsOf = ({flags}: Entry) => Object.values(flags).filter(({hidden}) => !hidden)
const isSentenceFragment = (text = '') => /^[A-Z].*[^.]$/.test(text)

describe('every command', () => {
  const testRule = (title: string, isValid: (entry: Entry) => boolean) =>
    it(title, () => expect(findOffenders(isValid)).toEqual([]))

  testRule('has a class with its name', ({name, Class}) => {
    const parts = name.split('_').map((part) => part.slice(0, 1).toUpperCase() + part.slice(1))
    // A class named `Set` would shadow the built-in.
    return Class.name === (name === 'set' ? 'SetPlugins' : parts.join(''))
  })

  testRule('has at most three base classes', ({Class}) => countBaseClasses(Class) <= 3)

  testRule('declares whether it reads or writes', ({Class}) => ['read', 'write'].includes(Class.effect))

  testRule('sets verifyWith if and only if it writes through the API', ({id, Class}) => {
    // In a batch, each line has its own. For `api`, it depends on the path.
    const usesApi = Class.prototype instanceof ApiCommand && Class.viaReason === undefined
    const isWrite = usesApi && Class.effect === 'write' && !['api', 'batch'].includes(id)
    return (Class.verifyWith !== undefined) === isWrite
  })

  testRule('names only existing commands and columns in verifyWith', ({Class}) => {
    if (Class.verifyWith === undefined) return true
    const argv: string[] = Class.verifyWith.split(' ')
    const idLength = commands[argv[0] ?? ''] ? 1 : 2
    const verifier = entries.find(({id}) => id === argv.slice(0, idLength).join(':'))
    return verifier !== undefined && argv.slice(idLength).every((column) => column in (verifier.Class.columns ?? {}))
  })

  testRule('has the same name in every tool', ({name, aliases, isExtension}) => {
    const pattern = new RegExp(`^(diagnostics|queues|streams|plugins|upgrade):${name}$`)
    return isExtension || aliases.every((alias) => pattern.test(alias))
  })

  testRule('has an imperative summary', ({summary, description}) =>
    [summary, description ?? summary].every((text) => /^[A-Z][a-z]*(?:[^s\W]|ss) .*[^.]$/.test(text)),
  )

  testRule(
    'has a description of at most three sentences and 250 characters',
    ({description = ''}) => description.split('. ').length <= 3 && description.length <= 250,
  )

  testRule('has a usage line that starts with its name', ({name, usage}) => `${usage} `.startsWith(`${name} `))

  testRule('has an example', ({examples}) => examples.length > 0)

  testRule('starts each example with its name', ({examples}) =>
    examples.every((example) => example.startsWith('<%= config.bin %> <%= command.id %>')),
  )

  testRule('describes its arguments', ({args}) =>
    Object.values(args).every((arg) => isSentenceFragment(arg.description)),
  )

  testRule('describes its options', (entry) => visibleFlagsOf(entry).every(({summary}) => isSentenceFragment(summary)))

  testRule('has a placeholder for each option that takes a value', (entry) =>
    visibleFlagsOf(entry).every(({helpValue, type}) => (helpValue !== undefined) === (type === 'option')),
  )

  testRule('belongs to a section', ({section}) => /^[A-Z]/.test(section))

  testRule('documents the permissions that it needs', (entry) => {
    const counterpart = findInCatalogue(entry)
    if (!counterpart || counterpart.local || entry.name === 'authenticate_user') return true
    return /^the .*[^.]$/.test(entry.access ?? '')
  })

  testRule(
    'documents what the API lacks',
    (entry) => findInCatalogue(entry)?.class !== 'partial' || /[^.]$/.test(entry.limitation ?? ''),
  )

  testRule('applies or rejects --vhost, unless it is independent of virtual hosts', ({id, Class, ...entry}) => {
    if (entry.isExtension || entry.viaReason || !entry.access || entry.access === 'no broker') return true
    const hasFlag = 'vhost' in (Class.flags ?? {})
    const rejectsFlag = Class.isForAllVhosts === true
    const filtersRows = 'vhost' in (Class.columns ?? {}) && !hasFlag && !rejectsFlag
    return [hasFlag, rejectsFlag, filtersRows, vhostIndependentIds.includes(id)].filter(Boolean).length === 1
  })

  it('prints help under each of its names, with usage, options and an example', async () => {
    const offenders = []
    for (const entry of entries) {
      // Every list parses --all-vhosts, but one whose objects belong to no virtual host refuses it.
      const {prototype, flags, columns} = entry.Class
      const refusesAllVhosts = prototype instanceof ListCommand && !flags?.vhost && !columns.vhost
      for (const id of [entry.id, ...entry.aliases]) {
        const argv = id.split(':')
        const {exitCode, stdout, stderr} = await run('help', ...argv)
        const missing = [
          `Usage: rmqctl ${[...argv.slice(0, -1), entry.usage].join(' ')}\n`,
          ...visibleFlagsOf(entry).flatMap(({name}) => (name === 'all-vhosts' && refusesAllVhosts ? [] : `--${name}`)),
          `\n\nExamples\n  rmqctl ${argv.join(' ')}`,
        ].filter((text) => !stdout.includes(text))
        if (exitCode !== 0 || stderr !== '' || missing.length > 0) offenders.push({id, exitCode, stderr, missing})
        if (refusesAllVhosts && stdout.includes('--all-vhosts')) offenders.push({id, surplus: '--all-vhosts'})
      }
    }
    expect(offenders).toEqual([])
  })
})

describe('the global options', () => {
  /** The file begins with a comment about its source. */
  const rabbitmqctlOptions = readFileSync(join(root, 'test/data/rabbitmqctl_options.txt'), 'utf8').split('\n')

  it('for the connection do not conflict with those of rabbitmqctl', () => {
    expect(Object.keys(connectionFlags).filter((name) => rabbitmqctlOptions.includes(`--${name}`))).toEqual([])
  })

  it('for the connection have no short form', () => {
    const flags = Object.entries<{char?: string | undefined}>(connectionFlags)
    expect(flags.filter(([, {char}]) => char !== undefined).map(([name]) => name)).toEqual([])
  })

  it('are otherwise spelled as in rabbitmqctl', () => {
    const flags = Object.entries<{char?: string; aliases?: string[]}>({...generalFlags, ...ignoredFlags, ...tableFlags})
    const spellings = flags.flatMap(([name, {char, aliases = []}]) => [
      ...[name, ...aliases].map((long) => `--${long}`),
      ...(char ? [`-${char}`] : []),
    ])
    expect(spellings.filter((option) => !rabbitmqctlOptions.includes(option))).toEqual([])
  })
})
