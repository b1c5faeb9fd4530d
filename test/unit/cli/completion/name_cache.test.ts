import {chmodSync, readdirSync, statSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {describe, expect, it} from 'vitest'
import {withNameCache} from '../../../../src/cli/completion/name_cache.ts'
import {Shutdown} from '../../../../src/output/signals.ts'
import {writeTemporaryFile} from '../../../helpers/stub_broker.ts'

const contextIn = (home: string) => ({env: {XDG_CACHE_HOME: home}, shutdown: new Shutdown()})

describe.skipIf(process.platform === 'win32')('the cache of names', () => {
  const complete = (home: string, cluster: string) =>
    withNameCache(contextIn(home), {cacheKey: cluster, prefix: '', request: async () => [cluster]})

  it('does not offer those of another cluster', async () => {
    const home = dirname(writeTemporaryFile('empty', ''))
    expect([await complete(home, 'blue'), await complete(home, 'green')]).toEqual([['blue'], ['green']])
  })

  it('is not written where another user could redirect it', async () => {
    const home = dirname(writeTemporaryFile('empty', ''))
    chmodSync(home, 0o777)
    await complete(home, 'blue')
    expect(readdirSync(home)).toEqual(['empty'])
  })
})

it.skipIf(process.platform === 'win32')('other users cannot list the cache of names', async () => {
  const home = dirname(writeTemporaryFile('empty', ''))
  await withNameCache(contextIn(home), {cacheKey: 'a', prefix: '', request: async () => []})
  expect(statSync(join(home, 'rmqctl/names')).mode & 0o777).toBe(0o700)
})
