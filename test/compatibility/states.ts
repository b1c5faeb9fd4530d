import {testedVersions} from '../../src/model/capabilities.ts'
import type {BrokerVersion} from '../helpers/broker/versions.ts'

/** A broker as somebody really has it. Each one is a project of the matrix, such as `4.2.5 killed`. */
export interface State {
  name: string
  version: BrokerVersion
  /** What has happened to the last of three nodes. Without it, there is one node. */
  incident?: 'stopped' | 'killed' | 'drained' | 'upgraded'
  /** The setting that disables the statistics. */
  statisticsSetting?: string
  /** Whether it has only the management plugin, and the commands use the virtual host `/`. */
  isStock?: true
  /** Who runs the commands. By default, an internal administrator. */
  user?: 'oauth' | 'http-backend' | 'monitoring'
}

const onVersions = (versions: BrokerVersion[], state: Omit<State, 'version'>): State[] =>
  versions.map((version) => ({...state, version}))

const clusterVersions = ['3.13.7', '4.2.5']

/** The version to which the last node of the mixed cluster is upgraded, and to which all states migrate. */
export const targetVersion = '4.2.5'

export const states: readonly State[] = [
  ...onVersions(testedVersions, {name: 'healthy'}),
  ...onVersions([...clusterVersions, '4.3'], {name: 'stock', isStock: true}),
  ...onVersions(clusterVersions, {name: 'stopped', incident: 'stopped'}),
  ...onVersions(clusterVersions, {name: 'killed', incident: 'killed'}),
  ...onVersions(clusterVersions, {name: 'drained', incident: 'drained'}),
  ...onVersions(['3.13.7'], {name: 'mixed', incident: 'upgraded'}),
  ...onVersions([...clusterVersions, '4.3'], {
    name: 'no-collector',
    statisticsSetting: 'management_agent.disable_metrics_collector',
  }),
  ...onVersions(['4.2.5', '4.3'], {name: 'no-statistics', statisticsSetting: 'management.disable_stats'}),
  ...onVersions(['4.2.5'], {name: 'oauth', user: 'oauth'}),
  ...onVersions(['3.13.7'], {name: 'http-backend', user: 'http-backend'}),
  ...onVersions(['4.2.5'], {name: 'monitoring', user: 'monitoring'}),
]

declare module 'vitest' {
  export interface ProvidedContext {
    /** The state of the broker in test/compatibility/. */
    state: State
  }
}
