import {setImmediate} from 'node:timers/promises'

import {describe, expect, it} from 'vitest'

import {getLineAccess, isConflicting, restrictAccess} from '../../../../src/cli/runners/batch/conflicts.ts'
import {splitBatch} from '../../../../src/cli/runners/batch/lines.ts'
import {runAll} from '../../../../src/cli/runners/batch/schedule.ts'

describe('the lines of a batch', () => {
  it('are split as a shell would, and numbered', () => {
    const text = `# a comment\n\nadd_user alice 's3cret #1'  # another\r\n\tset_permissions -p "a b" alice '' '.*' x\\ y a#b 'a'#b a"\\$b"\n`
    expect(splitBatch(text)).toEqual({
      lines: [
        {number: 3, argv: ['add_user', 'alice', 's3cret #1']},
        {number: 4, argv: ['set_permissions', '-p', 'a b', 'alice', '', '.*', 'x y', 'a#b', 'a#b', 'a$b']},
      ],
      invalid: [],
    })
  })

  for (const [line, argv] of [
    ["set_permissions 'a' '' '.*'\t'b c' -p d/e", ['set_permissions', 'a', '', '.*', 'b c', '-p', 'd/e']],
    ["version 'a'b 'c''d'  e ", ['version', 'ab', 'cd', 'e']],
    ["version 'a \"#$b\\' c", ['version', 'a "#$b\\', 'c']],
    [`version "a 'b'" c`, ['version', "a 'b'", 'c']],
    ['version "\\a\\"\\\\" \\#b # c', ['version', '\\a"\\', '#b']],
  ] as const) {
    it(`are split as a shell would: ${line}`, () => {
      expect(splitBatch(line)).toEqual({lines: [{number: 1, argv}], invalid: []})
    })
  }

  for (const argv of [
    ['set_permissions', '-p', 'v', 'u', '.*', '^q?[a-z]*$', '^(a|b)$|^c;d&e$'],
    ['close_connection', '10.0.0.5:50123->10.0.0.1:5672', '<rabbit@one.1.2.3>', 'why?'],
    ['import_definitions', '~/{a,b}!.json', '$', 'a$', '=a', '100%'],
  ]) {
    it(`are taken literally, since there is no shell: ${argv.join(' ')}`, () => {
      expect(splitBatch(argv.join(' '))).toEqual({lines: [{number: 1, argv}], invalid: []})
    })
  }

  for (const [line, message] of [
    ['list_queues | wc', /operator \|/],
    ['list_queues >file', /operator >/],
    ['list_queues 2>&1', /operator 2>&/],
    ['hash_password <file', /operator </],
    ['a; b', /operator ;/],
    ['a > b', /operator >/],
    ['a && b', /operator &&/],
    ['a &', /operator &/],
    ['add_user x $SECRET', /a variable/],
    ['add_user x "$SECRET"', /a variable/],
    [`add_user x \${SECRET}`, /a variable/],
    ['add_user x $(cat s3cret)', /command substitution/],
    ['add_user x "`cat s3cret`"', /command substitution/],
    ["add_user x 's3cret", /unterminated quote/],
    ['add_user x "s3cret', /unterminated quote/],
    ['add_user x \\', /trailing backslash/],
  ] as const) {
    it(`are refused if only a shell understands them: ${line}`, () => {
      const {lines, invalid} = splitBatch(`version\n${line}\n`)
      expect(lines).toEqual([{number: 1, argv: ['version']}])
      expect(invalid).toEqual([{number: 2, message: expect.stringMatching(message)}])
      expect(JSON.stringify(invalid)).not.toContain('s3cret')
    })
  }
})

describe('two commands of a batch', () => {
  const claims = ([id = '', vhost = '/', ...argv]: readonly string[]) => getLineAccess(id, vhost, argv, new Map())

  for (const [one, other, ordered] of [
    [['add_user', '/', 'a'], ['add_user', '/', 'b'], false],
    [['add_user', '/', 'a'], ['set_permissions', '/', 'a'], true],
    [['set_permissions', '/', 'a'], ['set_permissions', '/', 'b'], false],
    [['set_permissions', '/', 'a'], ['set_permissions', 'v', 'a'], false],
    [['set_permissions', '/', 'a'], ['clear_permissions', '/', 'a'], true],
    [['set_permissions', '/', 'a'], ['set_topic_permissions', '/', 'a'], true],
    [['add_vhost', '/', 'v'], ['set_permissions', 'v', 'a'], true],
    [['add_vhost', '/', 'v'], ['set_permissions', '/', 'a'], true],
    [['add_vhost', '/', 'v'], ['add_vhost', '/', 'w'], false],
    [['delete_vhost', '/', 'v'], ['add_vhost', '/', 'w'], true],
    [['set_permissions', '/', 'a'], ['delete_queue', '/', 'q'], true],
    [['set_permissions', '/', 'a'], ['set_policy', '/', 'p'], true],
    [['clear_parameter', '/', 'shovel', 'a'], ['delete_queue', '/', 'q'], true],
    [['set_policy', '/', 'p'], ['purge_queue', '/', 'q'], true],
    [['delete_queue', '/', 'p'], ['delete_queue', '/', 'q'], false],
    [['purge_queue', '/', 'q'], ['delete_queue', '/', 'q'], true],
    [['trace_on', 'v'], ['trace_on', 'w'], true],
    [['delete_vhost', '/', 'v'], ['set_vhost_limits', 'v'], true],
    [['set_policy', '/', 'p'], ['set_policy', '/', 'p'], true],
    [['set_policy', '/', 'p'], ['set_policy', 'v', 'p'], false],
    [['set_policy', '/', 'p'], ['clear_policy', '/', 'q'], true],
    [['set_operator_policy', '/', 'p'], ['clear_policy', '/', 'q'], true],
    [['clear_policy', '/', 'q'], ['set_parameter', '/', 'operator_policy', 'p'], true],
    [['set_parameter', '/', 'shovel', 'a'], ['set_parameter', '/', 'shovel', 'b'], true],
    [['list_users', '/'], ['list_queues', '/'], false],
    [['list_users', '/'], ['add_user', '/', 'a'], true],
    [['import_definitions', '/', 'f'], ['list_users', '/'], true],
    [['import_definitions', '/', 'f'], ['add_user', '/', 'a'], true],
    [['constructor', '/'], ['add_user', '/', 'a'], true],
  ] as const) {
    it(`${one.join(' ')} and ${other.join(' ')} ${ordered ? 'keep their order' : 'may run at the same time'}`, () => {
      expect(isConflicting(claims(one), claims(other))).toBe(ordered)
      expect(isConflicting(claims(other), claims(one))).toBe(ordered)
    })
  }
})

it.each([
  ['declare_queue a', 'declare_queue b', false],
  ['declare_queue a', 'declare_queue a', true],
  ['declare_queue a', 'declare_exchange x', false],
  ['declare_queue a', 'delete_queue b', true],
  ['declare_queue a', 'declare_shovel s', true],
  ['declare_queue a', 'declare_binding x a', true],
  ['declare_exchange x', 'declare_binding x a', true],
  ['declare_queue b', 'declare_binding x a', false],
  ['declare_binding x a --routing-key k', 'declare_binding x a --routing-key k', true],
  ['declare_binding x a --routing-key k', 'declare_binding x a --routing-key l', false],
  ['declare_binding x a --routing-key 1', 'declare_binding x b --routing-key 1', true],
  ['declare_binding x a --routing-key k1', 'declare_binding x b --routing-key k1', false],
  ['declare_binding x a', 'declare_binding y x --to-exchange', true],
  ['declare_binding x a', 'declare_binding y z --to-exchange', false],
])('the lines %s and %s keep their order: %s', (one, other, expected) => {
  const toAccess = (line: string) => {
    const [words = '', option] = line.split(' --')
    const [id = '', ...args] = words.split(' ')
    const [name, value] = option?.split(' ') ?? []
    return getLineAccess(id, '/', args, new Map(name ? [[name, value ? [value] : true]] : []))
  }
  expect(isConflicting(toAccess(one), toAccess(other))).toBe(expected)
})

it.each([
  ['declare_queue new', false, false],
  ['set_user_tags old', false, true],
  ['set_policy limit ^a {}', false, true],
  ['set_permissions old ^$ ^$ ^$', false, true],
  ['set_permissions new ^$ ^$ .*', false, false],
  ['add_user new s3cret', false, false],
  ['set_user_tags old', true, false],
  ['change_password guest s3cret', true, true],
])('the line %s, with --keep-going=%s, runs alone: %s', (line, keepsGoing, expected) => {
  const [id = '', ...args] = line.split(' ')
  const {group} = restrictAccess(getLineAccess(id, '/', args, new Map()), {username: 'guest', keepsGoing})
  expect(group === undefined).toBe(expected)
})

describe('the schedule of a batch', () => {
  const job = (name: string, ...changes: string[]) => ({
    name,
    access: {group: 'users', changes, dependencies: []} as const,
  })

  it('starts jobs in their order, up to the limit, each after those that touch the same object', async () => {
    const log: string[] = []
    const jobs = [job('a', 'x'), job('b', 'y'), job('c', 'x'), job('d', 'z'), job('e', 'w')]
    let maxCount = 0
    let now = 0
    await runAll(jobs, {parallel: 2, mayStart: () => true}, async ({name}) => {
      log.push(`+${name}`)
      maxCount = Math.max(maxCount, ++now)
      for (let turn = 0; turn < (name === 'a' ? 9 : 3); turn++) await setImmediate()
      now--
      log.push(`-${name}`)
    })
    expect(maxCount).toBe(2)
    expect(log.filter((each) => each.startsWith('+')).join('')).toBe('+a+b+c+d+e')
    expect(log.indexOf('-a')).toBeLessThan(log.indexOf('+c'))
  })

  it('starts no more jobs after a failure, waits for the others, and propagates an error', async () => {
    const log: string[] = []
    const jobs = ['a', 'b', 'c', 'd'].map((name) => job(name))
    await runAll(jobs, {parallel: 2, mayStart: () => log.length < 2}, async ({name}) => {
      log.push(name)
      await setImmediate()
    })
    expect(log).toEqual(['a', 'b'])
    const fault = new Error('a fault')
    await expect(runAll(jobs, {parallel: 1, mayStart: () => true}, () => Promise.reject(fault))).rejects.toBe(fault)
  })
})
