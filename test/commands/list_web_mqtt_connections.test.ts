import {describe} from 'vitest'
import {testMqttList} from '../helpers/mqtt.ts'
import {useSettledStatistics} from '../helpers/network.ts'

useSettledStatistics()

describe('list_web_mqtt_connections', () => {
  testMqttList({
    command: 'list_web_mqtt_connections',
    banner: 'Listing Web MQTT connections ...',
    protocols: ['Web MQTT 3-1-1', 'Web MQTT 5-0'],
    otherProtocol: 'MQTT 5-0',
  })
})
