import {describe, expect, it} from 'vitest'
import {commands as rabbitmqadminCommands} from '../../../src/cli/rabbitmqadmin/commands.ts'
import {pages} from '../../helpers/pages.ts'
import {manifest} from '../../helpers/sources.ts'

const ids = Object.values(manifest.commands).flatMap(({id, aliases}) => [id, ...aliases])

const knownCommands = new Set([
  ...ids.map((id) => id.replace(':', ' ')),
  'await check_queue',
  // The topic stands for all its commands.
  'migrate',
  ...Object.keys(rabbitmqadminCommands).map((verb) => `rabbitmqadmin ${verb}`),
])

const generalSubjects = ['Any command', 'Any list']

/** Returns the command of a code span such as `apply --replace`, or `undefined` for other text. */
const parseCommand = (text: string) => /^`([^`]+?)(?: --[a-z-]+)?`$/.exec(text)?.[1]

/** The capital of `Any` sorts before every command. */
const toSortKey = (subject: string) => parseCommand(subject.split(', ')[0] ?? '') ?? subject

const versions = (pages['CHANGELOG.md'] ?? '')
  .split(/^## /m)
  .slice(1)
  .map((section) => {
    const [header, , ...rows] = section.match(/^\|.*$/gm) ?? []
    return {version: section.split(/\s/)[0], header, subjects: rows.map((row) => row.split('|')[1]?.trim() ?? '')}
  })

it('each major version after the first has rows', () => {
  const majors = versions.filter(({version = ''}) => version.endsWith('.0.0') && version !== '1.0.0')
  expect(majors).not.toEqual([])
  expect(majors.filter(({subjects}) => subjects.length === 0)).toEqual([])
})

describe.each(versions.filter(({header}) => header))('the table of $version', ({header, subjects}) => {
  it('has the standard columns', () => {
    expect(header).toBe('| Command | Change | Upgrade step |')
  })

  it('begins each row with "Any command", "Any list" or commands that exist', () => {
    const names = subjects
      .filter((subject) => !generalSubjects.includes(subject))
      .flatMap((subject) => subject.split(', '))
    expect(names.filter((name) => !knownCommands.has(parseCommand(name) ?? ''))).toEqual([])
  })

  it('is sorted by the first command of each row', () => {
    const keys = subjects.map(toSortKey)
    expect(keys).toEqual(keys.toSorted())
  })
})
