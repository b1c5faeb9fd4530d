// @versions 4.3

import {execFileSync} from 'node:child_process'

import {expect, it} from 'vitest'
import {pages} from '../helpers/pages.ts'
import {findRabbitmqadminV2} from '../helpers/rabbitmqadmin_v2.ts'

function readHelp(...args: string[]): string {
  const [file, ...prefix] = findRabbitmqadminV2() ?? []
  if (!file) throw new Error('rabbitmqadmin v2 is not installed. Install it with: npm run test:setup')
  return execFileSync(file, [...prefix, ...args, '--help'], {encoding: 'utf8'})
}

function listSubcommands(...args: string[]): string[] {
  const [section = ''] = /^Commands:.*?^Options:/ms.exec(readHelp(...args)) ?? []
  return section.match(/(?<=^ {2})(?!help\b)\w+/gm) ?? []
}

const [, section = ''] = `${pages['docs/reference/rabbitmqadmin.md']}`.split('## Version 2 commands')

/** The code spans in the first column of the tables. */
const terms = (section.match(/^\|[^|]+/gm) ?? []).flatMap((cell) =>
  cell.split('`').filter((_, index) => index % 2 === 1),
)

/** A single word belongs to the group of the command before it. */
function listDocumentedCommands(): string[] {
  let group = ''
  return terms
    .filter((term) => !term.startsWith('-'))
    .map((term) => {
      const words = term.split(' ')
      group = words.at(-2) ?? group
      return `${group} ${words.at(-1)}`
    })
}

const verbFirstDuplicates = /^(close|declare|delete|export|import|list|purge|rebalance) (?!consumers)/

it('docs/reference/rabbitmqadmin.md has each command of rabbitmqadmin v2 once', () => {
  const commands = listSubcommands().flatMap((group) => listSubcommands(group).map((name) => `${group} ${name}`))
  expect(commands).toContain('queues list')
  expect(listDocumentedCommands().sort()).toEqual(
    commands.filter((command) => !verbFirstDuplicates.test(command)).sort(),
  )
})

it('docs/reference/rabbitmqadmin.md has each global option of rabbitmqadmin v2', () => {
  const options = readHelp().match(/--(?!help)[a-z-]+/g)
  expect(options?.filter((option) => !terms.includes(option))).toEqual([])
})
