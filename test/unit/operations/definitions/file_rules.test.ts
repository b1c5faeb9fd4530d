import {writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {describe, expect, it} from 'vitest'
import type {JsonObject} from '../../../../src/lib/json.ts'
import {serializeDefinitions} from '../../../../src/operations/definitions/export/serialize.ts'
import {toDesiredState} from '../../../../src/operations/definitions/load/reader.ts'
import {parseYaml, type YamlDocument} from '../../../../src/operations/definitions/load/yaml.ts'
import {createTestContext} from '../../../helpers/context.ts'
import {writeDefinitionsFile as write} from '../../../helpers/definitions_file.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {runProcess} from '../../../helpers/process.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

const validate = (text: string) => run('validate', write(text))
const refusal = (text: string) => ({exitCode: 65, stderr: expect.stringContaining(text)})
const noted = (text: string) => ({exitCode: 0, stderr: expect.stringContaining(text)})
const valid = (count: number) => ({exitCode: 0, stdout: expect.stringContaining(`valid: ${count} object`), stderr: ''})

describe.each(['', 'rabbit_version: 3.8.9\n'])('a file that starts with %j', (header) => {
  it.each([
    ['users: [{name: a, password: "${ADMIN_PASSWORD}"}]', '${env:NAME}'],
    ['users: [{name: a, password: "x${PASSWORD:-y}"}]', '${env:NAME}'],
    ['users: [{name: a, pasword: s3cret}]', 'pasword (did you mean password?) is unknown'],
    ['queus: [{name: a}]', 'queus (did you mean queues?) is unknown'],
    ['queues: [{name: a, DURABLE: false}]', '(did you mean durable?)'],
    ['queues: [{name: a, args: {x-max-length: 5}}]', '(did you mean arguments?)'],
    ['queues: [{name: a, x-max-length: 5}]', 'must be nested under arguments'],
    ['queues: [{name: a, deadLetterExchange: b}]', 'must be nested under arguments, as x-dead-letter-exchange'],
    ['exchanges: [{name: a, alternate_exchange: b}]', 'must be nested under arguments, as alternate-exchange'],
    ['policies: [{name: a, pattern: a, definition: {}, max-length: 5}]', 'must be nested under definition'],
    ['operator_policies: [{name: a}]', 'must be nested under parameters, with component: operator_policy'],
    ['shovels: [{name: a}]', 'must be nested under parameters, with component: shovel'],
    ['parameters: [{component: vhost_limits, name: a, value: {}}]', 'no component vhost_limits: write vhost-limits'],
    ['parameters: [{component: operator_policy, name: a, value: {priorty: 5}}]', '(did you mean priority?)'],
    ['parameters: [{component: operator_policy, name: a, value: {max-length: 5}}]', 'must be nested under definition'],
    ['owns: {name: ^a}', 'owns must be nested under rmqctl'],
    ['rmqctl: {team: a}', 'rmqctl.team is unknown'],
    ['rmqctl: {absent: {queues: [{name: a, team: b}]}}', 'team is unknown'],
    ['queues: [{name: a, arguments: {x-message-ttl: "60000"}}]', 'arguments.x-message-ttl must be an integer'],
    ['queues: [{name: a, arguments: [[x-overflow, reject]]}]', 'arguments.x-overflow must be one of'],
    ['queues: [{name: a, arguments: {x-dead-letter-routing-key: k}}]', 'needs the argument x-dead-letter-exchange'],
    ['queues: [{name: a, type: quorum, arguments: {x-max-priority: 5}}]', 'cannot have x-max-priority'],
    ['queues: [{name: a, type: quorum, durable: false}]', 'is always durable'],
  ])('is refused for %s', async (text, problem) => {
    expect(await validate(header + text)).toMatchObject(refusal(problem))
  })

  it.each([
    ['team: a', ': team has no effect.'],
    ['queues: [{name: a, exclusive: false}]', 'queue "a": exclusive has no effect.'],
    ['queues: [{name: a, x-team: b}]', 'queue "a": x-team has no effect.'],
    ['queues: [{name: a, arguments: {x-max-lenght: 5}}]', 'x-max-lenght looks like x-max-length.'],
    ['users: [{name: a, tags: administator}]', 'administator looks like administrator.'],
    ['policies: [{name: a, pattern: a, definition: {colour: red}}]', 'colour is unknown'],
    ['policies: [{name: a, pattern: a, definition: {x-queue-type: quorum}}]', 'a policy cannot set x-queue-type'],
    ['parameters: [{component: shovel, name: a, value: {source: b}}]', 'source is unknown'],
  ])('gets a note for %s', async (text, note) => {
    expect(await validate(header + text)).toMatchObject(noted(note))
  })

  it('may have comments and anchors, whose references are not read', async () => {
    const text = `$schema: definitions.schema.json
description: \${anything}
x-defaults: &defaults {durable: true, arguments: {description: a real argument}}
rmqctl: {_comment: a}
queues: [{<<: *defaults, name: a, description: b, _comment: c, '//': d}]
policies: [{name: a, pattern: a, definition: {_comment: a, shards-per-node: 1}}]`
    expect(await validate(header + text)).toMatchObject(valid(2))
  })
})

it.each(['', '"rabbit_version": "3.8.9", '])(
  'JSON that starts with %j may repeat a key only with its value',
  async (header) => {
    const toJson = (durable: boolean) =>
      `{${header}\n"queues": [{"name": "a:", "durable": true, "durable": ${durable}, "team": 1}]}`
    expect(await validate(toJson(false))).toMatchObject(refusal(':2:45: the key "durable" is duplicated.'))
    expect(await validate(toJson(true))).toMatchObject(noted('team has no effect'))
  },
)

it.each([
  ['queues: [{name: a, type: quorum, arguments: {x-delivery-limit: "5"}}]', 'x-delivery-limit must be an integer'],
  [
    'queues: [{name: a, type: classic, arguments: {x-delivery-limit: 5}}]',
    'a classic queue cannot have x-delivery-limit',
  ],
  ['queues: [{name: a, arguments: {x-message-ttl: 400000000000}}]', 'x-message-ttl must be at most'],
  ['exchanges: [{name: a, arguments: {alternate-exchange: 5}}]', 'alternate-exchange must be a string'],
])('%s, which a broker can hold, passes with a note only in an export or a dump', async (text, problem) => {
  expect(await validate(text)).toMatchObject(refusal(problem))
  for (const header of ['rabbit_version: 3.8.9', 'rmqctl: {allow_invalid_arguments: true}'])
    expect(await validate(`${header}\n${text}`)).toMatchObject(noted(problem))
})

describe('YAML', () => {
  const withPassword = (value: string) => `users:\n  - name: a\n    password: ${value}\n`
  const parse = (text: string) => parseYaml(text, (message) => new Error(message)).map(({value}) => value)

  it('keeps a key as it is written', () => {
    expect(parse('{1.0: a, 010: b, 5: c, True: d, ~: e}')).toEqual([
      {'1.0': 'a', '010': 'b', 5: 'c', True: 'd', '~': 'e'},
    ])
  })

  it.each(['{{name}}', `\n      ${'? '.repeat(90)}x`])('refuses a map as a key in %j', async (value) => {
    expect(await validate(withPassword(value))).toMatchObject(refusal('a key cannot be a map or a list'))
  })

  it("prints no password if the parser's debugging variable is set", async () => {
    const result = await runProcess(['validate', write(withPassword('s3cret'))], {
      env: {LOG_TOKENS: '1', LOG_STREAM: '1'},
    })
    expect(result).toMatchObject({exitCode: 0, stdout: expect.not.stringContaining('s3cret')})
  })

  it.each(['!ENV s3cret', '!vault |\n      s3cret', '!s3cret', '!!binary s3cret'])(
    'refuses the tag in %j',
    async (value) => {
      expect(await validate(withPassword(value))).toMatchObject(
        refusal(':3:15: a tag (!name) is not supported: for a secret, write ${env:NAME}'),
      )
    },
  )

  it.each([
    '*s3cret',
    '&s3cret',
    '#s3cret',
    '@s3cret',
    '>s3cret',
    '[s3cret',
    '"s3cret"x',
    's3cret: x',
    '123456',
    'true',
  ])('recommends quotes for %s, without showing it', async (value) => {
    const {exitCode, stderr} = await validate(withPassword(value))
    expect({exitCode, stderr}).toEqual({
      exitCode: 65,
      stderr: expect.stringMatching(/yaml:[34]\b.*put it in quotes\.\n$/),
    })
    expect(stderr).not.toContain('s3cret')
  })

  it.each([
    ['queues:\n\t- name: a', ':2:1: a tab cannot indent YAML'],
    ['policies:\n- pattern: "^a\\.b"', ':2:15: a backslash in double quotes'],
    ['queues:\n- name:\u00a0a', ':2:3: a no-break space (U+00A0) cannot separate YAML'],
    ['queues:\n- name: a\n\u00a0 durable: false', ':3:1: a no-break space'],
    ['rmqctl:\n vhost:\u00a0a', ':2:2: a no-break space'],
    ['queues:\u00a0[]', ':1:1: a no-break space'],
    ['{"queues": [] // none\n}', ':1:15: JSON has no comments'],
    ['queues: [{<<: 5}]', 'a merge (<<) needs an alias of a map'],
    ['x-a: &a {}\n---\nqueues: [*a]', ':3:10: an alias (*name) has no anchor before it in its document'],
  ])('names the cause in %j', async (text, problem) => {
    expect(await validate(text)).toMatchObject(refusal(problem))
  })

  it('reads a no-break space inside a name, and any in a dump', () => {
    expect(parse('name: a\u00a0b')).toEqual([{name: 'a\u00a0b'}])
    expect(parse('name: a:\u00a0b\nqueues: [{name: \u00a0c}]')).toEqual([
      {name: 'a:\u00a0b', queues: [{name: '\u00a0c'}]},
    ])
    const document = {queues: [{name: '\u00a0a'}, {name: 'b:\u00a0c'}]}
    expect(parse(serializeDefinitions(document, false))).toEqual([document])
  })

  it('strips the final newline of a block only from a credential', () => {
    const text =
      'password: |\n  a\npassword_hash: >\n  b\nsrc-uri: |\n  c\ndescription: |\n  d\nuri: "e\\n"\nx: !!str 1'
    expect(parse(text)).toEqual([
      {password: 'a', password_hash: 'b', 'src-uri': 'c', description: 'd\n', uri: 'e\n', x: '1'},
    ])
  })

  it('resolves an alias to the last anchor of its name before it', () => {
    expect(parse('a: &x {n: &y 1}\nb: &y 2\nc: *x\nd: *y\ne: {<<: *x, m: 3}')).toEqual([
      {a: {n: 1}, b: 2, c: {n: 1}, d: 2, e: {n: 1, m: 3}},
    ])
  })

  it('may use one anchor 1,200 times', async () => {
    const queues = Array.from({length: 1200}, (_, index) => `  - {<<: *defaults, name: q${index}}\n`).join('')
    expect(await validate(`x-defaults: &defaults {arguments: {x-max-length: 5}}\nqueues:\n${queues}`)).toMatchObject(
      valid(1200),
    )
  })

  it.each(['\n', '\r\n', '\r'])('skips empty documents, with the line end %j', async (newline) => {
    const lines = [
      '# a comment',
      '---',
      'queues: [{name: a}]',
      '---',
      '# another',
      '---',
      'queues: [{name: b}]',
      '---',
      '',
    ]
    expect(await validate(lines.join(newline))).toMatchObject(valid(2))
  })

  it('is refused if it does not fit into the heap', async () => {
    const env = {NODE_OPTIONS: '--max-old-space-size=64'}
    const validateList = (count: number) => runProcess(['validate', write(`x-list: [${'1,'.repeat(count)}]`)], {env})
    expect(await validateList(150_000)).toMatchObject(refusal('convert it to JSON, or set NODE_OPTIONS='))
    expect(await validateList(30_000)).toMatchObject(valid(0))
  })

  it('is refused beyond 30 MB, unlike JSON', async () => {
    const padding = 'a'.repeat(30e6)
    expect(await validate(`description: ${padding}`)).toMatchObject(refusal('larger than the limit of 30 MB'))
    expect(await validate(`{"description": "${padding}"}`)).toMatchObject(valid(0))
  })
})

describe.each(['', 'rabbit_version: 4.2.5\n'])('a field without a value, after %j', (header) => {
  const load = async (text: string) => {
    const [{value}] = parseYaml(header + text, Error) as [YamlDocument]
    const options = {context: createTestContext(), defaultVhost: '/', isValidationOnly: true}
    const {present, notes} = await toDesiredState('desired.yaml', value as JsonObject, options)
    return {items: [...present.values()].map(({item}) => item), notes}
  }

  it.each([
    ['vhosts:\n- name: a\n', '  description:'],
    ['vhosts:\n- name: a\n', '  metadata: {description: null}'],
    ['queues:\n- name: a\n', '  arguments: # none'],
    ['exchanges:\n- name: a\n', '  arguments: null'],
    ['bindings:\n- source: a\n  destination: b\n', '  routing_key:\n  # none\n  arguments:'],
    ['bindings:\n- source: a\n  destination: b\n', '  routing_key:\n# the end'],
  ])('is absent in %j: %j', async (item, fields) => {
    expect(await load(item + fields)).toEqual(await load(item))
  })

  it.each([
    ['exchanges:', 'exchanges has no value.'],
    ['rmqctl:\n  owns:', 'owns has no value.'],
    ['queues: [{name: a, type: }]', 'type has no value.'],
    ['policies: [{name: a, pattern: a, definition: }]', 'definition has no value.'],
    ['policies: [{name: a, pattern: a, definition: {}, apply-to: }]', 'apply-to has no value.'],
    ['policies: [{name: a, pattern: a, definition: {}, priority: 1.0}]', 'priority must be an integer.'],
    ['bindings:\n- source: a\n  destination: b\n  routing_key: #', 'put it in quotes'],
    ['bindings:\n- routing_key: #.error\n  source: a\n  destination: b', 'put it in quotes'],
  ])('is refused in %j', async (text, message) => {
    expect(await validate(header + text)).toMatchObject(refusal(message))
  })
})

describe('a file without definitions', () => {
  const validateBeside = (text: string) => {
    const directory = dirname(write('queues: [{name: a}]'))
    writeFileSync(join(directory, 'other.yaml'), text)
    return run('validate', directory)
  }

  it.each(['# queues: []\n', '---\n# queues: []\n'])('is skipped with a note if it is %j', async (text) => {
    expect(await validateBeside(text)).toMatchObject({...valid(1), ...noted('other.yaml is skipped')})
    expect(await validate(text)).toMatchObject(refusal('there are no definitions, only comments'))
  })

  it.each(['', '\n', '\ufeff'])('is refused if it is %j, as after a failed generator', async (text) => {
    expect(await validateBeside(text)).toMatchObject(refusal('other.yaml: the file is empty'))
  })
})
