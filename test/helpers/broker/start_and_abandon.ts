// Starts a broker or a cluster, prints its data directory, and then returns, throws or waits without stopping it.
import {startCluster} from './index.ts'
import type {BrokerVersion} from './versions.ts'

const [exitMode, version, size] = process.argv.slice(2)
const {nodes} = await startCluster({version: version as BrokerVersion, size: Number(size)})
console.log(nodes[0].directory)
if (exitMode === 'throw') throw new Error('A run that fails')
if (exitMode === 'wait') setInterval(() => {}, 1000)
