import {describe, expect, it} from 'vitest'
import {mockNetwork} from '../../../helpers/network.ts'
import {toFile} from '../../../helpers/plans.ts'
import {createJournal} from '../../../helpers/replacement.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

const validateExport = (lists: object) => run('validate', toFile({rabbit_version: '4.2.5', ...lists}))
const global = (name: string, value: unknown) => ({global_parameters: [{name, value}]})
const shovel = (name: string) => ({parameters: [{component: 'shovel', name, value: {'src-delete-after': 5}}]})

describe('an export', () => {
  it.each([
    global('cluster_name', 'production'),
    global('cluster_tags', {region: 'eu'}),
    shovel('once'),
    {queues: [{name: 'rmqctl-queue-metrics'}]},
  ])('gets a note for what a person has set, and plans ignore: %j', async (lists) => {
    const note = expect.stringMatching(/^Note: .* has no effect: it is built in or temporary\.\n$/)
    expect(await validateExport(lists)).toMatchObject({exitCode: 0, stderr: note})
  })

  it.each([
    global('internal_cluster_id', 'rabbitmq-cluster-id-x'),
    global('cluster_tags', []),
    shovel('rmqctl-move-myk58g9e-f58c8009'),
    {queues: [{name: 'amq.gen-x'}], exchanges: [{name: 'amq.topic'}]},
  ])('gets none for what the broker or rmqctl has made: %j', async (lists) => {
    expect(await validateExport(lists)).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('gets a note if it dates from an unfinished replacement', async () => {
    const journal = global('rmqctl-replacing-myk58asw-be0def5e', createJournal())
    expect((await validateExport(journal)).stderr).toContain("unfinished replacement of 'orders' in vhost '/'")
  })

  it.each([
    ['false', 0],
    ['undefined', 0],
    ['true', 65],
  ])('with the text %j as a flag of an exchange exits with %i', async (internal, exitCode) => {
    expect(await validateExport({exchanges: [{name: 'events', internal}]})).toMatchObject({exitCode})
  })
})
