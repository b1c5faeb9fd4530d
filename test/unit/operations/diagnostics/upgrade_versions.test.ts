import {describe, expect, it} from 'vitest'

import {
  findNextVersion,
  findUpgradePath,
  isKnownVersion,
  knownSeries,
  minErlangVersion,
} from '../../../../src/operations/diagnostics/upgrade/versions.ts'
import {pages} from '../../../helpers/pages.ts'

describe('the upgrade path', () => {
  const paths: Array<[string, string, string[] | undefined]> = [
    ['3.10.8', '4.3', ['3.11', '3.12', '3.13', '4.2.8', '4.2', '4.3']],
    ['3.10.8', '3.11', ['3.11']],
    ['3.11.18', '3.12', ['3.12']],
    ['3.11.5', '3.12', ['3.11.18', '3.12']],
    ['3.13.7', '4.0', ['4.0']],
    ['3.13.7', '4.1.2', ['4.1.2']],
    ['3.13.7', '4.2', ['4.2.8', '4.2']],
    ['3.13.7', '4.2.8', ['4.2.8']],
    ['4.0.3', '4.2.9', ['4.2.8', '4.2.9']],
    ['4.0.4', '4.2', ['4.2']],
    ['4.0.5', '4.3', ['4.2', '4.3']],
    ['4.2.1', '4.3', ['4.3']],
    ['4.3.1', '4.3.6', ['4.3.6']],
    ['4.3.6', '4.3', []],
    ['4.0.5', '3.13', undefined],
    ['4.3.6', '4.3.1', []],
    ['3.8.9', '4.0', undefined],
  ]
  it.each(paths)('leads from %s to %s', (from, to, path) => expect(findUpgradePath(from, to)).toEqual(path))

  it('continues with the first version on the path to the newest one', () => {
    const next = ['3.10.8', '3.11.5', '3.13.7', '4.0.5', '4.2.0', '4.3.6', '4.4.0', '3.8.9'].map(findNextVersion)
    expect(next).toEqual(['3.11', '3.11.18', '4.2.8', '4.2', '4.4', '4.4', undefined, '4.4'])
  })

  it('knows series and their patch versions', () => {
    expect(
      ['4.3', '4.3.6', '3.11', '4', '4.9', '3.10', 'v4.3', '4.3.6.1', 'constructor'].filter(isKnownVersion),
    ).toEqual(['4.3', '4.3.6', '3.11'])
    expect(knownSeries[0]).toBe('3.11')
  })

  it('matches the documentation', () => {
    const rows = [
      ...String(pages['docs/guides/clusters.md']).matchAll(
        /^\| (\d\.\d+) \| ([\d., ]+) \| ([\d.]+)(?:; 27\.0 from ([\d.]+))? \|$/gm,
      ),
    ]
    expect(rows.map(([, version]) => version)).toEqual(knownSeries)
    for (const [, version = '', from = '', erlang, raisedIn] of rows) {
      const paths = from.split(', ').map((before) => findUpgradePath(before, `${version}.0`))
      expect([paths, minErlangVersion(`${version}.0`)]).toEqual([paths.map(() => [`${version}.0`]), erlang])
      const patches = Array.from({length: 20}, (_, patch) => `${version}.${patch}`)
      expect(patches.find((each) => minErlangVersion(each) !== erlang)).toBe(raisedIn)
    }
  })
})
