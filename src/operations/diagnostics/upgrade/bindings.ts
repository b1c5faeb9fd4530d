import {groupValues} from '../../../lib/collections.js'
import {formatList, selectPlural} from '../../../lib/text.js'
import {keyOf} from '../../../model/topology.js'
import {gainsCapability, type UpgradeRule} from './rule.js'

/** The topic exchanges that RabbitMQ creates itself, which definitions files omit. */
const builtInTopicExchanges = ['amq.topic', 'amq.rabbitmq.trace', 'amq.rabbitmq.event', 'amq.rabbitmq.log']

/** Whether a binding key has more than two `#` wildcards, which topic exchanges reject from RabbitMQ 4.3.5 on. */
export const hasTooManyWildcards = ({routing_key: key}: {routing_key: string}) =>
  key.split('.').filter((word) => word === '#').length > 2

export const topicWildcardsRule: UpgradeRule = {
  name: 'topic-wildcards',
  source: 'release notes of 4.3.5, seen on 4.3.6',
  find(upgrade) {
    if (!gainsCapability(upgrade, 'topicWildcardLimit')) return []
    const {exchanges, bindings} = upgrade.cluster.snapshot
    const topics = new Set(exchanges.filter(({type}) => type === 'topic').map(keyOf))
    const rejected = (upgrade.wildcardBindings ?? bindings)
      .filter(hasTooManyWildcards)
      .map(({vhost, source, routing_key: key}) => ({vhost, name: source, key}))
      .filter((source) => topics.has(keyOf(source)) || builtInTopicExchanges.includes(source.name))
    return groupValues(rejected, keyOf).map((group) => {
      const [{vhost, name}] = group
      const keys = [...new Set(group.map(({key}) => JSON.stringify(key)))]
      return {
        objects: [{kind: 'exchange', vhost, name}],
        message: `has the binding ${selectPlural(keys, 'key', 'keys')} ${formatList(keys, 3)} with more than two # wildcards: from 4.3.5 on, declaring such a binding fails`,
        command: ['list_bindings', '-p', vhost, '--where', `source_name=${name}`],
      }
    })
  },
}
