import {describe} from 'vitest'
import {testMqttList} from '../helpers/mqtt.ts'
import {useSettledStatistics} from '../helpers/network.ts'

useSettledStatistics()

describe('list_mqtt_connections', () => {
  testMqttList({
    command: 'list_mqtt_connections',
    banner: 'Listing MQTT connections ...',
    protocols: ['MQTT 3.1.1', 'MQTT 5-0'],
    otherProtocol: 'Web MQTT 5-0',
  })
})
