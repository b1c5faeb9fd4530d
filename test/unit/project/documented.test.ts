import {describe, expect, it} from 'vitest'

import {settingsNote} from '../../../src/cli/help/shared.ts'
import {connectionFlags} from '../../../src/cli/parser/flags.ts'
import {createEnvironmentLayer, type SettingKey, settingKeys} from '../../../src/config/layers.ts'
import {blockNetwork} from '../../helpers/network.ts'
import {pages} from '../../helpers/pages.ts'
import {run} from '../../helpers/run.ts'

blockNetwork()

/** A profile cannot have these settings. */
const excluded = ['config', 'profile', 'trace_http']
const all = [...settingKeys, ...excluded]
const flagOf = (key: string) => `--${key.replaceAll('_', '-')}`
const variableOf = (key: string) => (key === 'node' ? 'RABBITMQ_NODENAME' : `RMQCTL_${key.toUpperCase()}`)

const flags = new Set([...Object.keys(connectionFlags), 'timeout', 'vhost', 'node'].map((name) => `--${name}`))
/** Reads the setting from the environment. `1` is a valid value for numbers and switches too. */
const isVariable = (key: string) =>
  excluded.includes(key) || createEnvironmentLayer({[variableOf(key)]: '1'}).values[key as SettingKey] !== undefined

/** The table of settings, split into cells. */
const section = pages['docs/reference/configuration.md']?.split('## All settings')[1]?.split('\n## ')[0] ?? ''
const rows = (section.match(/^\|.*\|$/gm) ?? []).slice(2).map((row) => row.split('|').slice(1, 5))
const matchesInColumn = (column: number, pattern: RegExp) =>
  rows.flatMap((row) => row[column]?.match(/`[^`]+`/g) ?? []).flatMap((code) => code.slice(1, -1).match(pattern) ?? [])

describe('docs/reference/configuration.md', () => {
  it('lists every flag, variable and profile key, and no others', () => {
    expect(matchesInColumn(0, /^--[a-z-]+$/).sort()).toEqual([...flags].sort())
    expect(matchesInColumn(1, /^[A-Z_]+$/).sort()).toEqual(all.filter(isVariable).map(variableOf).sort())
    expect(matchesInColumn(2, /^[a-z_]+$/).sort()).toEqual([...settingKeys].sort())
  })

  it('lists the names of one setting in one row', () => {
    for (const key of all) {
      const row = rows.find((cells) =>
        cells
          .slice(0, 3)
          .some((cell) => [key, flagOf(key), variableOf(key)].some((pattern) => cell.includes(`\`${pattern}\``))),
      )
      const [flag = '', variable = '', profileKey = ''] = row ?? []
      expect({key, row: flag.includes(`\`${flagOf(key)}\``)}).toEqual({key, row: flags.has(flagOf(key))})
      expect({key, row: variable.includes(`\`${variableOf(key)}\``)}).toEqual({key, row: isVariable(key)})
      expect({key, row: profileKey.includes(`\`${key}\``)}).toEqual({key, row: !excluded.includes(key)})
    }
  })
})

it('the help lists each setting', async () => {
  const {stdout: block} = await run('help', 'options')
  for (const name of Object.keys(connectionFlags)) expect(block).toContain(`--${name}`)
  expect((await run('help', 'config', 'add')).stdout).toContain(settingKeys.join(', '))
  // Compatibility mode has no page about the configuration, so it names the settings without a flag.
  for (const key of settingKeys.filter((each) => !flags.has(flagOf(each)))) {
    expect(settingsNote).toContain(isVariable(key) ? `${variableOf(key)}, ${key}` : key)
  }
})
