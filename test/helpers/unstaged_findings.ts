import {createEmptySnapshot, type Snapshot} from '../../src/operations/snapshot/snapshot.ts'

export const emptySnapshot: Snapshot = createEmptySnapshot('4.3.6')

const node = (name: string, version: string) => ({name, running: true, applications: [{name: 'rabbit', version}]})

/**
 * For each rule of `doctor`, states that would harm a test broker or take another one to stage. Their commands only read,
 * so any broker shows that they work.
 */
export const unstagedFindings: Record<string, Partial<Snapshot>> = {
  alarm: {alarms: [{node: 'a', resource: 'disk'}]},
  'network-partition': {nodes: [{...node('a', '4.2.5'), partitions: ['b']}]},
  'mixed-versions': {nodes: [node('a', '3.13.7'), node('b', '4.2.5')]},
  'file-descriptors': {nodes: [{...node('a', '4.2.5'), fd_used: 95, fd_total: 100}]},
  'erlang-processes': {nodes: [{...node('a', '4.2.5'), proc_used: 95, proc_total: 100}]},
  'shovel-down': {shovels: [{name: 'static', state: 'terminated'} as Snapshot['shovels'][number]]},
}
