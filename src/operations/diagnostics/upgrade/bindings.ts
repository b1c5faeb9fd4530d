import {groupValues} from '../../../lib/collections.ts'
import {formatList, selectPlural} from '../../../lib/text.ts'
import {type Exchange, keyOf} from '../../../model/topology.ts'
import type {RuleFinding} from '../finding.ts'
import {gainsCapability, type UpgradeContext, type UpgradeRule} from './rule.ts'

/** The topic exchanges that RabbitMQ creates itself, which definitions files omit. */
const builtInTopicExchanges = ['amq.topic', 'amq.rabbitmq.trace', 'amq.rabbitmq.event', 'amq.rabbitmq.log']

/** Whether a binding key has more than two `#` wildcards, which topic exchanges reject from RabbitMQ 4.3.5 on. */
export const hasTooManyWildcards = ({routing_key: key}: {routing_key: string}) =>
  key.split('.').filter((word) => word === '#').length > 2

/** Whether a binding key is a weight that consistent hash exchanges reject from RabbitMQ 4.2.6 on. */
export const hasExcessiveWeight = ({routing_key: key}: {routing_key: string}): boolean => Number(key) > 10_000

/** Whether an exchange has the type of the consistent hash exchange plugin. */
export const isHashExchange = ({type}: Pick<Exchange, 'type'>): boolean => type === 'x-consistent-hash'

export const topicWildcardsRule: UpgradeRule = {
  name: 'topic-wildcards',
  source: 'release notes of 4.3.5, seen on 4.3.6',
  find(upgrade) {
    if (!gainsCapability(upgrade, 'topicWildcardLimit')) return []
    const topics = new Set(upgrade.cluster.snapshot.exchanges.filter(({type}) => type === 'topic').map(keyOf))
    const rejected = listKeys(upgrade, hasTooManyWildcards).filter(
      (source) => topics.has(keyOf(source)) || builtInTopicExchanges.includes(source.name),
    )
    return toFindings(rejected, 'with more than two # wildcards: from 4.3.5 on')
  },
}

export const hashWeightsRule: UpgradeRule = {
  name: 'hash-weights',
  source: 'release notes of 4.2.6, seen on 4.3.6',
  find(upgrade) {
    if (!gainsCapability(upgrade, 'hashWeightLimit')) return []
    const sources = new Set(upgrade.cluster.snapshot.exchanges.filter(isHashExchange).map(keyOf))
    const rejected = listKeys(upgrade, hasExcessiveWeight).filter((source) => sources.has(keyOf(source)))
    return toFindings(rejected, 'with a weight above 10,000: from 4.2.6 on')
  },
}

/** A binding key, with the virtual host and the name of its exchange. */
type SourceKey = Record<'vhost' | 'name' | 'key', string>

const listKeys = ({suspectBindings, cluster}: UpgradeContext, isRejected: typeof hasTooManyWildcards): SourceKey[] =>
  (suspectBindings ?? cluster.snapshot.bindings)
    .filter(isRejected)
    .map(({vhost, source, routing_key: key}) => ({vhost, name: source, key}))

const toFindings = (rejected: readonly SourceKey[], problem: string): RuleFinding[] =>
  groupValues(rejected, keyOf).map((group) => {
    const [{vhost, name}] = group
    const keys = [...new Set(group.map(({key}) => JSON.stringify(key)))]
    return {
      objects: [{kind: 'exchange', vhost, name}],
      message: `has the binding ${selectPlural(keys, 'key', 'keys')} ${formatList(keys, 3)} ${problem}, declaring such a binding fails`,
      command: ['list_bindings', '-p', vhost, '--where', `source_name=${name}`],
    }
  })
