import {globSync, readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {stripVTControlCharacters} from 'node:util'
import {describe, expect, it} from 'vitest'
import {commandGroups, helpPages} from '../../src/cli/parser/help_groups.ts'
import {identifyTool} from '../../src/cli/parser/tools.ts'
import {pages} from '../helpers/pages.ts'
import {root} from '../helpers/paths.ts'
import {run, runAs, withStreams} from '../helpers/run.ts'

describe('help', () => {
  const {subtopics} = identifyTool('rmqctl')
  const groups = commandGroups.map(([name]) => name)
  const listTerms = async (...page: string[]): Promise<string[]> =>
    (await run('help', ...page)).stdout.match(/(?<=^ {2})\w+(?= {2})/gm) ?? []
  const manifest = readFileSync(new URL('../../oclif.manifest.json', import.meta.url), 'utf8')
  const commands: {id: string; aliases: string[]; hidden?: boolean}[] = Object.values(JSON.parse(manifest).commands)
  const ids = commands.filter(({hidden}) => !hidden).flatMap(({id, aliases}) => [id, ...aliases])

  it.each(['--where', '--sort', '--json'])('has an example of list_queues with %s', async (option) => {
    expect((await run('help', 'list_queues')).stdout).toMatch(new RegExp(`^  rmqctl list_queues .*${option}`, 'm'))
  })

  it('shows --json in an example only if the tool has that option', async () => {
    expect((await run('help', 'list_users')).stdout).toContain(' rmqctl list_users --json\n')
    expect((await runAs('rabbitmqctl', {}, 'help', 'list_users')).stdout).toContain(' list_users --formatter json\n')
  })

  it('fits two screens, and names every group, topic and page', async () => {
    const {exitCode, stdout, stderr} = await run('help')
    expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: ''})
    const lines = stdout.trimEnd().split('\n')
    expect(lines.length).toBeLessThanOrEqual(48)
    expect(lines.filter((line) => line.length > 80 || line.endsWith(' '))).toEqual([])
    expect(await listTerms()).toEqual(expect.arrayContaining([...groups, ...subtopics]))
    for (const page of ['commands', 'options', 'guides', 'reference'])
      expect(stdout).toContain(`\n  rmqctl help ${page} `)
  })

  it('lists every command in exactly one group or topic', async () => {
    const listed: string[] = []
    for (const page of [...groups, ...subtopics]) {
      const terms = await listTerms(page)
      expect(terms, page).not.toEqual([])
      listed.push(...terms.map((name) => (subtopics.includes(page) ? `${page}:${name}` : name)))
    }
    expect(listed.sort()).toEqual(ids.toSorted())
    expect((await listTerms('commands')).sort()).toEqual(
      [...ids.filter((id) => !id.includes(':')), ...subtopics].sort(),
    )
  })

  it('has no page with the name of a command or a topic', () => {
    expect(helpPages.filter((page) => [...ids, ...subtopics].includes(page))).toEqual([])
  })

  it('completes its pages, but not after a topic or in compatibility mode', async () => {
    expect((await run('__complete', 'help', '')).stdout.split('\n')).toEqual(expect.arrayContaining(helpPages))
    expect((await run('__complete', 'help', 'topo')).stdout).toBe('topology\n:4\n')
    expect((await run('__complete', 'help', 'queues', 'topo')).stdout).toBe(':4\n')
    expect((await runAs('rabbitmqctl', {}, '__complete', 'help', 'topo')).stdout).toBe(':4\n')
    for (const page of helpPages) expect((await runAs('rabbitmqctl', {}, 'help', page)).exitCode).toBe(64)
  })

  it('lists all commands, with rarely used ones last', async () => {
    const {exitCode, stdout, stderr} = await run('help', 'commands')
    expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: ''})
    expect(stdout).toMatch(/^Usage: rmqctl <command> .*\n\nQueues\n {2}convert_queues +Convert classic queues /)
    const headings = stdout.match(/^[A-Z].*(?=\n {2}\w)/gm)
    expect(headings?.slice(-3)).toEqual(['Topics', "Require --via, which runs the node's CLI tools", 'Deprecated'])
  })

  it('prints only the commands with --list-commands', async () => {
    const {stdout} = await run('help', '--list-commands')
    expect(stdout).toMatch(/^Queues\n {2}convert_queues /)
    expect(stdout).not.toContain('help <command>')
    expect((await run('help', 'commands')).stdout).toContain(stdout.trimEnd())
  })

  it('has a page for the global options', async () => {
    const {stdout} = await run('help', 'options')
    expect(stdout).toMatch(/^Global options\n {2}-n, --node <node> +Target node\n/)
    expect(stdout).toMatch(/\n {2}-\?, --help +Show help/)
    expect(stdout).toMatch(/\n {2}--url <url> /)
    for (const shortForm of ['-A', '-o', '--json', '-h']) expect(stdout).toContain(`\n  ${shortForm} `)
    expect(stdout).not.toMatch(/.{240}/)
    for (const hidden of ['longnames', 'printer', 'erlang-cookie', 'table-headers'])
      expect(stdout).not.toContain(hidden)
    expect(await runAs('rabbitmqctl', {}, 'help', 'options')).toMatchObject({exitCode: 64, stdout: ''})
  })

  it('wraps text at word boundaries on a terminal', async () => {
    const {stdout} = await withStreams({stdout: {isTTY: true, columns: 50}}).run('help', 'apply')
    const text = stripVTControlCharacters(stdout)
    expect(text).toContain('\n  --expect <plan.json>\n')
    // Examples are for copying.
    const lines = text.split('\n').filter((line) => !line.startsWith('  rmqctl '))
    expect(lines.filter((line) => line.length > 50)).toEqual([])
  })

  it('prints the same help for a command as --help', async () => {
    const help = await run('help', 'list_queues')
    expect(help).toMatchObject({exitCode: 0, stderr: ''})
    expect(help.stdout).toContain('\n\nList queues and their properties.\n\n')
    expect(await run('list_queues', '--help')).toEqual(help)
    expect(await run('help', 'list_queues', '--formatter', 'json')).toEqual(help)
  })

  it('prints its own help', async () => {
    expect((await run('help', 'help')).stdout).toContain('Usage: rmqctl help (')
  })

  it('prints nothing in a dry run', async () => {
    expect(await run('help', '--dry-run')).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  for (const [input, text] of [
    ['list_queue', "Command 'list_queue' not found. \nDid you mean 'list_queues'? \n"],
    ['zzzzz', "Command 'zzzzz' not found."],
    ['', "Command '' not found."],
  ] as const) {
    it(`fails for the unknown command '${input}' with the error message of rabbitmqctl`, async () => {
      const outcome = await runAs('rabbitmqctl', {}, 'help', input)
      expect(outcome).toEqual({exitCode: 64, stdout: '', stderr: `Error:\n\n${text}\n`})
    })
  }

  for (const [input, text] of [
    ['diagnostics list_user', "Command 'list_user' not found. Did you mean 'rmqctl diagnostics list_users'?"],
    ['check_alarms', "Command 'check_alarms' not found here: it is 'rmqctl diagnostics check_alarms'."],
    ['topolgy', "Command 'topolgy' not found. Did you mean 'rmqctl help topology'?"],
    ['kubernets', "Command 'kubernets' not found. Did you mean 'rmqctl help kubernetes'?"],
    ['exit_codes', "Command 'exit_codes' not found. Did you mean 'rmqctl help exit-codes'?"],
    ['guides/../README', "Command 'guides/../README' not found."],
    ['diagnostcs', "Command 'diagnostcs' not found. Did you mean 'rmqctl help diagnostics'?"],
    ['', "Command '' not found."],
  ] as const) {
    it(`prints a suggestion for '${input}'`, async () => {
      const {exitCode, stdout, stderr} = await run('help', ...input.split(' '))
      expect({exitCode, stdout}).toEqual({exitCode: 64, stdout: ''})
      expect(stderr).toMatch(/^.*\nRun 'rmqctl help.*' to see all commands\.\n(.*\n)?$/)
      expect(stderr.split('\n')[0]).toBe(text)
    })
  }

  it('refuses the commands of another tool', async () => {
    expect(await runAs('rabbitmq-queues', {}, 'help', 'add_user')).toMatchObject({exitCode: 64, stdout: ''})
  })
})

describe('the guides and the reference in help', () => {
  it.each(['guides', 'reference', 'internals'])('are listed for each file in docs/%s', async (section) => {
    const {stdout} = await run('help', section)
    for (const file of readdirSync(new URL(`../../docs/${section}`, import.meta.url)))
      expect(stdout).toMatch(new RegExp(`^  (${section}/)?${file.replace('.md', '')}  +\\w`, 'm'))
  })

  it.each([
    ['kubernetes', 'Kubernetes'],
    ['k8s', 'Kubernetes'],
    ['guides/kubernetes', 'Kubernetes'],
    ['getting-started', 'Getting started'],
    ['exit-codes', 'Exit codes'],
    ['reference/definitions', 'Definitions files'],
    ['tls', 'TLS'],
    ['glossary', 'Glossary'],
    ['tutorial', 'Getting started'],
  ])('include %s, but not in compatibility mode', async (name, title) => {
    expect((await run('help', name)).stdout.split('\n')[0]).toBe(title)
    expect(await runAs('rabbitmqctl', {}, 'help', name)).toMatchObject({exitCode: 64, stdout: ''})
  })

  it.each([
    ['messages', ['guides/messages', 'reference/messages']],
    ['upgrade', ['guides/upgrade']],
    ['definitions', ['guides/definitions', 'reference/definitions']],
    ['ssh', null],
  ])('that the name %s hides are named at its end', async (name, hidden) => {
    expect((await run('help', name)).stdout.match(/(?<=^See also: rmqctl help ).*/gm)).toEqual(hidden)
  })

  it('show a section without the rest of its page', async () => {
    const [{stdout: section}, {stdout: page}] = [await run('help', 'docker'), await run('help', 'containers')]
    expect(page).toContain(section)
    expect([page, section].map((text) => text.includes('--kubernetes'))).toEqual([true, false])
  })

  it('list a section once, below its page', async () => {
    expect((await run('help', 'guides')).stdout).toMatch(/^ {2}containers .*\n {4}docker +Docker\n {4}ci /m)
  })

  it.each(
    `authentication blue-green-migration breaking-changes bulk-operations clustering configuration-drift data-sources docker
    guarantees install known-limitations managed-brokers message-loss node-commands queue-behaviour replace-rabbitmqadmin
    replace-rabbitmqctl reverse-proxy rolling-restart routing shovels-and-federation ssh stability windows`.split(
      /\s+/,
    ),
  )('have the subject %s', async (name) => {
    expect(await run('help', name)).toMatchObject({exitCode: 0, stdout: expect.stringMatching(/^.+\n-+\n/)})
  })

  it('include every page that an error, a help text or a page points to', async () => {
    const texts = [
      ...globSync('{src,scripts}/**/*.ts', {cwd: root}).map((file) => readFileSync(join(root, file), 'utf8')),
      ...Object.values(pages),
    ]
    const names = new Set(texts.flatMap((text) => text.match(/(?<=rmqctl help )[a-z][\w/-]+(?=['"`\n])/g) ?? []))
    expect(names).toContain('replacements')
    for (const name of names) expect(await run('help', name), name).toMatchObject({exitCode: 0})
  })

  it('are found by the words of their name', async () => {
    expect(await run('help', 'exit', 'codes')).toEqual(await run('help', 'exit-codes'))
    expect(await run('help', 'exit', 'colds')).toMatchObject({exitCode: 64})
  })

  it('are completed', async () => {
    expect((await run('__complete', 'help', 'kub')).stdout).toBe('kubernetes\n:4\n')
  })
})

it.each(['move_messages', 'requeue_messages', 'apply', 'convert_queues'])(
  'the help of %s requires the shovel plugin',
  async (command) => {
    expect((await runAs('rmqctl', {}, 'help', command)).stdout).toMatch(/Requires [^.]*rabbitmq_shovel/)
  },
)

it.each([
  ['keep_creator_permissions', /mention it: .*configuration/],
  ['self-signed', /mention it: tls/],
  ['zzzzz', /rmqctl help guides/],
  ['(((', /rmqctl help guides/],
])('points to the documentation for help %s', async (word, advice) => {
  expect(await run('help', word)).toMatchObject({exitCode: 64, stderr: expect.stringMatching(advice)})
})

it.each([
  ['list_users', false],
  ['list_queues', true],
  ['list_connections', true],
])('lists --all-vhosts for %s: %s', async (command, isListed) => {
  expect((await run('help', command)).stdout.includes('--all-vhosts')).toBe(isListed)
})
