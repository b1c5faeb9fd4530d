import {describe, expect, it} from 'vitest'
import {readCommands} from '../../../../scripts/manifest.ts'
import {selectorFlags} from '../../../../src/cli/parser/selectors.ts'
import {management} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, runAs, withStreams} from '../../../helpers/run.ts'

mockNetwork()

const writingCommands = Object.values(readCommands()).filter(({effect}) => effect === 'write')
const refusal = {exitCode: 64, stderr: expect.stringContaining('matches every name')}
const mockVhosts = () =>
  management()
    .get('/api/vhosts')
    .query(true)
    .reply(200, [{name: 'keep-1', description: 'shop'}, {name: 'tmp'}])

describe('a pattern that selects objects to change', () => {
  it.each(['^', '$', '^.*', '^.*$', '^.', '.+', 'a|', '^(a|)', '^\\w*', '(?i)', '^(?!keep)a|', '^(?!$)'])(
    'is refused if it is %s, as after an unset variable',
    async (pattern) => {
      expect(await run('delete_queue', '--match', pattern, '--yes')).toMatchObject(refusal)
      expect(await run('delete_queue', '--where', `name~${pattern}`, '--yes')).toMatchObject(refusal)
    },
  )

  it.each([
    ['purge_queue', '--where', 'messages=0', '--where', 'policy ~ ^', '--yes'],
    ['close_connection', 'bye', '--where', 'user~^', '--yes'],
    ['apply', 'shop.yaml', '--prune', '--only', 'queues/^'],
    ['apply', 'shop.yaml', '--prune', '--only', 'queues/'],
    ['queues', 'grow', 'rabbit@two', 'all', '--queue-pattern', '^'],
    ['streams', 'grow', 'rabbit@two', 'all', '--vhost-pattern', ''],
  ])('is checked in %s %s %s %s %s', async (...argv) => {
    expect(await run(...argv)).toMatchObject(refusal)
  })

  it.each(['^(?!amq)', '^[a-z0-9.-]*$'])('is refused if it is %s, which requires no character', async (pattern) => {
    const outcome = await run('delete_queue', '--match', pattern, '--yes')
    expect(outcome).toMatchObject({exitCode: 64, stderr: expect.stringContaining('matches an empty name')})
  })

  it('is checked before the first line of a batch', async () => {
    const stdin = 'delete_vhost a\ndelete_queue --where name~^ --yes\n'
    expect(await withStreams({stdin}).run('batch', '-')).toMatchObject(refusal)
  })

  it.each([
    ['^', 65],
    ['.*', 0],
    ['^billing', 0],
  ])('is checked in rmqctl.owns, where %s exits with %d', async (name, exitCode) => {
    const stdin = JSON.stringify({rmqctl: {owns: {name}}, queues: []})
    expect(await withStreams({stdin}).run('validate', '-')).toMatchObject({exitCode})
  })

  it.each([
    ['name~.*', ['keep-1', 'tmp']],
    ['name~^[a-z]+$', ['tmp']],
    ['name~^[^k]', ['tmp']],
    ['name~^(?!keep-\\d).+', ['tmp']],
    ['description~^$', ['tmp']],
    ['description~.', ['keep-1']],
  ])('may be %s', async (condition, names) => {
    mockVhosts()
    management().get('/api/queues').query(true).reply(200, [])
    const {stdout} = await run('delete_vhost', '--where', condition, '--dry-run', '--json')
    expect(JSON.parse(stdout)).toMatchObject(names.map((name) => ({name})))
  })

  it('is accepted as it is in compatibility mode', async () => {
    const argv = ['force_checkpoint', '--queue-pattern', '^']
    expect(await runAs('rabbitmq-queues', {}, ...argv)).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('--via'),
    })
  })

  it('is checked in every option that takes one', () => {
    const names = writingCommands
      .flatMap(({flags}) => Object.entries(flags))
      .filter(([, {summary = ''}]) => /regular expression/i.test(summary))
      .map(([name]) => name)
    // The --pattern of consume_event_stream selects events to print.
    expect(names.filter((name) => !(name in selectorFlags))).toEqual(['pattern'])
  })
})

it.each([
  ['^[a-z]*$', 'tmp\n'],
  ['^', 'keep-1\ntmp\n'],
])('a list is filtered by %s', async (pattern, stdout) => {
  mockVhosts()
  expect(await run('list_vhosts', '-s', '--match', pattern)).toMatchObject({exitCode: 0, stdout})
})

describe('a command that prints a table of its changes', () => {
  it('has no options of a list, which would filter only the table', () => {
    expect(writingCommands.map(({id}) => id)).toContain('delete_queue')
    expect(writingCommands.filter(({flags}) => flags.sort || flags.watch).map(({id}) => id)).toEqual([])
  })

  it('refuses --match instead of changing every queue', async () => {
    expect(await run('queues', 'shrink', 'rabbit@two', '--match', '^tmp')).toMatchObject({exitCode: 64})
  })
})
