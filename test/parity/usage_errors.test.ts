// @versions main
// test/data/catalogue.json has the commands of these versions.

import {describe, inject} from 'vitest'
import {readCommands} from '../../scripts/manifest.ts'
import type {CatalogueCommand} from '../../scripts/parity_page.ts'
import type {ManifestEntry} from '../../src/cli/parser/manifest_entry.ts'
import type {BrokerVersion} from '../helpers/broker/versions.ts'
import {availableCommands} from '../helpers/live/catalogue.ts'
import {compareOutcomes, type ParityCase, stripUsage} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'

const brokerVersion = inject('version')

const catalogue = availableCommands.filter((each) => each.class !== 'none')
const commands = readCommands()

/** Finds the manifest entry of a command, which may belong to another tool. */
function entryOf({name, tools}: CatalogueCommand): ManifestEntry {
  const topics = tools.map((tool) => tool.split('-')[1])
  const isMatch = ({id}: ManifestEntry) => id === name || topics.some((topic) => id === `${topic}:${name}`)
  return Object.values(commands).find(isMatch) as ManifestEntry
}

/** These commands have the usage line of the newest version, which differs from older ones. */
const late: Partial<Record<BrokerVersion, string[]>> = {
  '3.10.8': [
    ...['add_member', 'add_super_stream', 'add_user', 'check_port_connectivity', 'delete_queue', 'enable_feature_flag'],
    ...['grow', 'import_definitions', 'rebalance'],
  ],
  '3.13.7': ['delete_queue', 'enable_feature_flag', 'import_definitions', 'rebalance', 'update_vhost_metadata'],
  '4.0.5': ['delete_queue', 'import_definitions', 'update_vhost_metadata'],
}
/** These commands redact a password on the command line. */
const masking = ['add_user', 'authenticate_user', 'change_password', 'hash_password']
/** These commands name connections where rabbitmqctl has pids, or have an option of 4.3. */
const withDifferentUsage = ['close_connection', 'delete_shovel']
/** The usage line of rabbitmqctl names another command. */
const misnamed = [
  ...['check_if_metadata_store_is_initialized', 'check_if_metadata_store_is_initialized_with_data'],
  'list_node_auth_attempt_stats',
]

/** These commands ignore extra arguments. Other tests compare them. */
const takesAny = ['federation_status', 'reset_stats_db', 'shovel_status', 'trace_off', 'trace_on']

const hasSameUsage = ({name}: CatalogueCommand) =>
  ![...masking, ...withDifferentUsage, ...misnamed, ...(late[brokerVersion] ?? [])].includes(name)

/** Makes one command line without arguments if some are needed, and one with too many. */
function wrong(each: CatalogueCommand): ParityCase[] {
  const {name, tools} = each
  const args = Object.values(entryOf(each).args)
  const tool = tools[0] as string
  const surplus = ['one', 'two', 'three', 'four', 'five', 'six'].slice(0, args.length + 1)
  return [
    ...(args.some(({required}) => required) ? [{tool, args: [name]}] : []),
    ...(takesAny.includes(name) || args.some(({multiple}) => multiple) ? [] : [{tool, args: [name, ...surplus]}]),
  ]
}

/** Compares only the error above the usage line, without a password to redact. */
const errorOnlyCases = (each: CatalogueCommand): ParityCase[] =>
  wrong(each)
    .filter(({args}) => !masking.includes(each.name) || args.length === 1)
    .map((line) => ({...line, normalize: stripUsage}))

describe('side by side: errors above the usage lines of another version', () =>
  compareOutcomes(broker, catalogue.filter((each) => !hasSameUsage(each)).flatMap(errorOnlyCases)))

describe('side by side: too few and too many arguments', () =>
  compareOutcomes(broker, catalogue.filter(hasSameUsage).flatMap(wrong)))
