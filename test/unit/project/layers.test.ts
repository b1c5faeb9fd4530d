import {posix} from 'node:path'
import {fileURLToPath} from 'node:url'
import {describe, expect, it} from 'vitest'
import {readCommands} from '../../../scripts/manifest.ts'

import {features} from '../../../src/model/capabilities.ts'
import {findSources, sourceFiles} from '../../helpers/source_files.ts'

/** The directories of `src`, and what each may import. */
const mayImport: Record<string, string[]> = {
  commands: ['cli', 'operations', 'config', 'output', 'client', 'model', 'lib'],
  cli: ['operations', 'config', 'output', 'client', 'model', 'lib'],
  operations: ['config', 'output', 'client', 'model', 'lib'],
  config: ['output', 'client', 'model', 'lib'],
  output: ['lib'],
  client: ['model', 'lib'],
  model: ['lib'],
  lib: [],
}

const _root = fileURLToPath(new URL('../../../src', import.meta.url))

/** Every import between two files of `src`, including dynamic imports and imports of types. */
const imports = [...sourceFiles].flatMap(([from, source]) =>
  [...source.matchAll(/(?:from|import|import\()\s*'(\.[^']+)\.ts'/g)].map(([, path = '']) => ({
    from,
    to: `${posix.join(posix.dirname(from), path)}.ts`,
  })),
)

const sendsRequest = /\bclient\s*\.(get|list|put|post|delete)[<(]/

type Import = (typeof imports)[number]

const directoryOf = (file: string) => file.split('/')[0] ?? ''

const findImports = (matches: (edge: Import) => boolean) =>
  imports.filter(matches).map(({from, to}) => `${from} imports ${to}`)

/** Returns the nodes along the first cycle of a graph, or an empty array. */
function findCycle(edges: Import[]): string[] {
  const done = new Set<string>()
  const visit = (node: string, path: string[]): string[] => {
    if (path.includes(node)) return [...path.slice(path.indexOf(node)), node]
    if (done.has(node)) return []
    for (const {to} of edges.filter(({from}) => from === node)) {
      const cycle = visit(to, [...path, node])
      if (cycle.length > 0) return cycle
    }
    done.add(node)
    return []
  }
  return edges.map(({from}) => visit(from, [])).find((cycle) => cycle.length > 0) ?? []
}

/** Returns the imports between the subdirectories of a directory. */
function importsWithin(directory: string): Import[] {
  const subdirectoryOf = (file: string) => directoryOf(file.slice(directory.length + 1))
  return imports
    .filter(({from, to}) => from.startsWith(`${directory}/`) && to.startsWith(`${directory}/`))
    .map(({from, to}) => ({from: subdirectoryOf(from), to: subdirectoryOf(to)}))
    .filter(({from, to}) => from !== to)
}

/** Returns the files that some files import, directly or not, including themselves. */
function listReachable(entries: string[]): Set<string> {
  const reachable = new Set(entries)
  for (const file of reachable) for (const {from, to} of imports) if (from === file) reachable.add(to)
  return reachable
}

describe('the rabbitmqctl clone', () => {
  const extensionDirectories = /^(operations|cli\/(plans|top|runners\/batch))\//
  /** The exceptions: checks and tables of names that both halves use. */
  const sharedOperations = [
    /^operations\/(state\/|preflight\.ts|temporary\.ts)/,
    // Exports and imports, which read the journals of replacements
    /^operations\/(exports\/|checksums\.ts|replace\/(item|journal\w*)\.ts)/,
    // Completion, and the hints of set_policy
    /^operations\/definitions\/(kinds\/(kind|known_settings|values)|load\/typos)\.ts/,
    /^operations\/diagnostics\/(displaced_policies|upgrade\/versions)\.ts/,
    // check_port_connectivity and resolve_hostname
    /^operations\/diagnostics\/connectivity\/(check_results|network)\.ts/,
    // rabbitmqadmin get
    /^operations\/messages\/(peek|lasting_exchange|backup\/recovery_buffer|move\/(delivery_limit|errors))\.ts/,
  ]
  const belongsToExtensions = (file: string) =>
    extensionDirectories.test(file) && !sharedOperations.some((pattern) => pattern.test(file))

  it('imports nothing that belongs to the extensions', () => {
    const commands = Object.values(readCommands()).filter(({isExtension}) => !isExtension)
    const clone = listReachable(['start.ts', ...commands.map(({id}) => `commands/${id.replace(':', '/')}.ts`)])
    expect([...clone]).toEqual(expect.arrayContaining(['cli/base/status.ts', 'client/api/queues/mirrors.ts']))
    expect(
      findImports(({from, to}) => clone.has(from) && !belongsToExtensions(from) && belongsToExtensions(to)),
    ).toEqual([])
  })

  it('gives a command of one request none of the checks of multi-step commands', () => {
    const reachable = [...listReachable(['commands/add_user.ts'])]
    expect(reachable).toContain('cli/base/api.ts')
    expect(reachable.filter((file) => /^operations\/(state\/|preflight\.ts)/.test(file))).toEqual([])
  })
})

describe('src', () => {
  it.each(Object.entries(mayImport))('lets %s import only %j', (directory, allowed) => {
    // A command never imports another command.
    const permitted = directory === 'commands' ? allowed : [directory, ...allowed]
    const isForbidden = ({from, to}: Import) => directoryOf(from) === directory && !permitted.includes(directoryOf(to))
    expect(findImports(({from}) => directoryOf(from) === directory)).not.toEqual([])
    expect(findImports(isForbidden)).toEqual([])
  })

  it('has no import cycle between files', () => {
    expect(findCycle([...imports, {from: 'lib/float.ts', to: 'lib/json.ts'}])).toContain('lib/float.ts')
    expect(findCycle(imports)).toEqual([])
  })

  it.each(['cli', 'operations', 'client'])('has no import cycle between the subdirectories of %s', (directory) => {
    expect(importsWithin(directory)).not.toEqual([])
    expect(findCycle(importsWithin(directory))).toEqual([])
  })

  it('sends requests only from client/api/, and from the rabbitmqadmin emulation', () => {
    const senders = findSources(sendsRequest)
    expect(senders).toContain('client/api/limits.ts')
    expect(senders.filter((file) => !/^(client\/api|cli\/rabbitmqadmin)\//.test(file))).toEqual([])
  })

  it('reads the environment only through the context', () => {
    // Node.js reads RES_OPTIONS and SSL_CERT_* from the real environment, oclif reads SHELL and HOME, and hooks have no context.
    expect(findSources(/\bprocess\.env\b|\benv\} = process\b/).filter((file) => !file.startsWith('hooks/'))).toEqual([
      'cli/oclif/config.ts',
      'config/connect.ts',
      'config/system_ca.ts',
      'start.ts',
    ])
  })

  it('uses the standard streams only through the context, where tests scan them for secrets', () => {
    // The exceptions manage the real process or its terminal.
    expect(findSources(/(?<!`)\bprocess\.std|\bstd(in|out|err)\b.*\} = process\b/)).toEqual([
      'commands/top.ts',
      'main.ts',
      'output/signals.ts',
    ])
  })

  it('keeps the client away from the streams and the signals of the process', () => {
    const files = findSources(/\bprocess\.(?!hrtime|getBuiltinModule)|\bconsole\./)
    expect(files).toContain('output/signals.ts')
    expect(files.filter((file) => file.startsWith('client/'))).toEqual([])
  })

  it('has no I/O and no clock in model/', () => {
    const impure = /\bawait |\basync |\bprocess\.|\bDate\.now|from '(?!\.|node:crypto)|lib\/(clock|poll)/
    expect(findSources(impure)).toContain('lib/poll.ts')
    expect(findSources(impure).filter((file) => file.startsWith('model/'))).toEqual([])
  })

  it('never defaults a count of a queue, channel or connection to 0', () => {
    // Only quorum queues report dead letters and delayed messages.
    const field = String.raw`(messages(?!_dlx|_delayed)(_\w+)?|message_bytes\w*|consumers|consumer_count|channels)`
    const defaultsToZero = new RegExp(String.raw`\b${field}(('\]|\))? (\?\?|\|\|) 0\b|(: \w+)? = 0\s*[,})])`)
    for (const sample of ['queue.consumers ?? 0', 'Number(messages) || 0', '{messages_ready: n = 0}', '{channels = 0,'])
      expect(sample).toMatch(defaultsToZero)
    expect(findSources(defaultsToZero)).toEqual([])
  })

  it('sleeps only through lib/clock.ts', () => {
    expect(findSources(/node:timers/)).toEqual(['lib/clock.ts'])
  })

  it('documents every exported function of model/, client/ and operations/', () => {
    const undocumented = /(?<!\*\/\n)^export (async |function |const \w+(: \w+)? = (async )?[(<])/m
    expect('}\n\nexport const list = (').toMatch(undocumented)
    expect(findSources(undocumented).filter((file) => /^(model|client|operations)\//.test(file))).toEqual([])
  })

  it('names the endpoint of every function in client/api/ that sends a request', () => {
    const declarations = [...sourceFiles]
      .filter(([file]) => file.startsWith('client/api/'))
      .flatMap(([, source]) => source.split(/\n\n(?=\S)/))
    const senders = declarations.filter(
      (text) => /^export (async|function|const)/m.test(text) && sendsRequest.test(text),
    )
    expect(senders.length).toBeGreaterThan(100)
    expect(senders.filter((text) => !/`(GET|PUT|POST|DELETE) \/api\//.test(text))).toEqual([])
  })

  it.each([
    ['calls isAtLeast', /\bisAtLeast\b/],
    ['parses a version', /\b(parseInt|parseFloat|Number|toNaturalSortKey|test|exec)\([^\n]*[vV]ersion\b(?!')/],
    ['takes a version apart', /[vV]ersion\)?\??\.(split|slice|match|startsWith|localeCompare)\(/],
    ['orders versions', /[vV]ersion [<>]=? | [<>]=? [\w.]*[vV]ersion\b/],
    ['compares with a version', / ([<>]=?|[=!]==) '\d+\.\d/],
  ])('%s only in the table of capabilities and the upgrade rules', (_, pattern) => {
    const mayCompare = /^(model\/capabilities\.ts|operations\/diagnostics\/upgrade\/)/
    expect(findSources(pattern).filter((file) => !mayCompare.test(file))).toEqual([])
  })

  it('uses every capability, by its name or its endpoint', () => {
    const table = 'model/capabilities.ts'
    const names = sourceFiles.get(table)?.match(/(?<=^ {2})\w+(?=: \{)/gm) ?? []
    const withEndpoint = Object.entries(features).flatMap(([name, feature]) => ('endpoint' in feature ? [name] : []))
    const isNamed = (name: string) => findSources(new RegExp(`'${name}'`)).some((file) => file !== table)
    expect(names).toEqual(expect.arrayContaining([...Object.keys(features), 'nativeMqtt']))
    expect(names.filter((name) => !withEndpoint.includes(name) && !isNamed(name))).toEqual([])
  })

  it('claims that nothing was changed only through NothingChanged', () => {
    // Comments, a dry run and the help for exit code 2 may have the phrase.
    expect(findSources(/^(?!\s*(\/?\*|\/\/|differs: )).*(?<!Dry run: )nothing was changed/im)).toEqual([
      'lib/errors.ts',
    ])
  })

  it('matches on the text of a message only where another program has written it', () => {
    const text = String.raw`\b(\w*([mM]essage|[rR]eason)|banner|subject|summary|detail|stderr)\b`
    const method = String.raw`(includes|startsWith|endsWith|indexOf|search|match|matchAll|replace|replaceAll|split(?!\('\\n'))`
    const matchesOn = (name: string) =>
      new RegExp(String.raw`${name}\s*\??\.${method}\(|\.(test|exec)\((\(\w+ as Error\))?[\w.?]*${name}(?![.?])`)
    // Only the client reads the reasons of the broker.
    const outsideClient = findSources(matchesOn(text)).filter((file) => !file.startsWith('client/'))
    const inClient = findSources(matchesOn(String.raw`\b(message|summary)\b`)).filter((file) =>
      file.startsWith('client/'),
    )
    const foreignText = [
      'cli/runners/fleet/run.ts', // RabbitMQ's CLI tools, with --via
      'config/tunnels/socks.ts', // the socks package
      'model/byte_pattern.ts', // V8
      'client/http/connection_errors.ts', // OpenSSL and undici
      'lib/user_json.ts', // lossless-json
      'config/toml.ts', // smol-toml
      'operations/definitions/load/yaml.ts', // the yaml package
    ]
    // These only trim a message for display.
    const trimming = ['cli/base/api.ts', 'cli/help/rmqctl_pages.ts']
    expect([...outsideClient, ...inClient].sort()).toEqual([...foreignText, ...trimming].sort())
  })

  it("prints through this.printer or this.io, since oclif's methods would not redact secrets", () => {
    const printers = findSources(/\bthis\.(log|logJson|logToStderr)\(|\bux\./)
    expect(printers.filter((file) => /^(commands|cli)\//.test(file))).toEqual([])
  })

  it('declares private members with #', () => {
    expect(findSources(/(^ +|\()private (?!constructor)/m)).toEqual([])
  })

  it('has no variable at module level', () => {
    expect(findSources(/^(export )?(let|var) /m)).toEqual([])
  })
})
