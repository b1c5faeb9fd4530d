import {readFileSync, writeFileSync} from 'node:fs'
import {type BrokerVersion, meetsMinVersion} from './versions.ts'

const stockDefaults = `# RabbitMQ's own default from 4.3 on, which Debian's package changes
deprecated_features.permit.transient_nonexcl_queues = false
`

/**
 * Edits a node's rabbitmq.conf, so that the version that starts next has RabbitMQ's own defaults. They come first in
 * the file, so any other line overrides them.
 */
export function writeStockDefaults(configFile: string, version: BrokerVersion): void {
  const settings = readFileSync(configFile, 'utf8').replace(stockDefaults, '')
  writeFileSync(configFile, meetsMinVersion('4.3', version) ? stockDefaults + settings : settings)
}
