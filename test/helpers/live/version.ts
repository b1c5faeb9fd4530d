import {inject} from 'vitest'

import {type BrokerVersion, meetsMinVersion} from '../broker/versions.ts'

/** Whether the version under test is `minVersion` or newer. */
export const isVersionAtLeast = (minVersion: BrokerVersion) => meetsMinVersion(minVersion, inject('version'))
