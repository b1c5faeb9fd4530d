import {describe, expect, it} from 'vitest'

import {testList} from '../helpers/base_commands.ts'
import {management, mockOverview, mockWhoami} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const get = () => management().get('/api/global-parameters')
const banner = 'Listing global runtime parameters ...'

describe('list_global_parameters', () => {
  it.each([
    ['4.3.6', 'region'],
    ['4.4.0', '<<"region">>'],
  ])('prints a name of %s as the Erlang term %s', async (version, term) => {
    mockOverview(version)
    management()
      .get('/api/global-parameters')
      .reply(200, [{name: 'region', value: 1}])
    expect((await run('list_global_parameters', '--formatter', 'erlang')).stdout).toContain(`{name,${term}}`)
  })

  testList({
    argv: ['list_global_parameters'],
    banner,
    firstRequest: get,
    arrange: () =>
      get().reply(200, [
        {name: 'region "ä"', value: 'eu'},
        {name: 'cluster_tags', value: [{a: 1}]},
      ]),
    header: 'name\tvalue',
    rows: 'cluster_tags\t[{"a":1}]\nregion "ä"\t"eu"\n',
    json: ['{"name":"cluster_tags","value":"[{\\"a\\":1}]"}', '{"name":"region \\"ä\\"","value":"\\"eu\\""}'],
    csv: '"name","value"\n"cluster_tags","[{""a"":1}]"\n"region ""ä""","""eu"""\n',
  })

  it('prints names as atoms in Erlang terms', async () => {
    get().reply(200, [{name: 'region ä', value: 1.5}])
    const {stdout} = await run('-q', 'diagnostics', 'list_global_parameters', '--formatter', 'erlang')
    expect(stdout).toBe('[[{name,\'region ä\'},{value,<<"1.5">>}]]\n')
  })

  it('prints one empty result if there are none', async () => {
    get().reply(200, [])
    mockWhoami(['administrator'])
    expect(await run('list_global_parameters')).toEqual({exitCode: 0, stdout: `${banner}\n\n`, stderr: ''})
  })
})
