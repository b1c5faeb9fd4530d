import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import type {ArgInput, FlagInput} from '@oclif/core/interfaces'
import {describe, expect, it} from 'vitest'

import {assertSupportedFlags} from '../../../../scripts/flag_support.ts'
import {readCommands} from '../../../../scripts/manifest.ts'
import {BaseCommand} from '../../../../src/cli/base/base.ts'
import {completeValue} from '../../../../src/cli/completion/values.ts'
import {loadConfig} from '../../../../src/cli/oclif/config.ts'
import {createCommand, parseNested} from '../../../../src/cli/oclif/scope.ts'
import {parseCommandFlags} from '../../../../src/cli/parser/command_flags.ts'
import {
  extensionFlags,
  getCompatibleFlagDefinitions,
  globalFlags,
  withOptionalValue,
} from '../../../../src/cli/parser/flags.ts'
import {parseCommandLine} from '../../../../src/cli/parser/invocation.ts'
import {createContext} from '../../../../src/output/context.ts'
import {root} from '../../../helpers/paths.ts'

const config = await loadConfig({root})
const context = createContext()

/** Runs a command that has these definitions, and returns the values that it receives. */
async function receive(flags: FlagInput, line: string, args: ArgInput = {}) {
  assertSupportedFlags('example', flags)
  let received: object = {}
  class Example extends BaseCommand<typeof Example> {
    static override flags = flags
    static override args = args
    protected override async work() {
      received = {...this.args, ...this.flags}
    }
  }
  const template = await parseNested(context, config, 'list_hashes', [])
  const commandLine = await parseCommandLine(['example', ...line.split(' ')])
  const unparsed = {...template, ...commandLine, command: {...template.command, Class: Example}}
  await createCommand({context, invocation: await parseCommandFlags(unparsed, {})}).start()
  return received
}

const list = {multiple: true, multipleNonGreedy: true, delimiter: ','} as const
const rejecting = Flags.custom({parse: (text) => Promise.reject(new Error(`${text} is odd.`))})

describe('a flag that is declared as oclif documents', () => {
  it.each<[string, FlagInput[string], string, unknown]>([
    ['integers with a delimiter', Flags.integer(list), '--size 1,2 --size 3', [1, 2, 3]],
    ['parts that look like flags', Flags.string(list), '--size=-a,bc', ['-a', 'bc']],
    ['an alias of one letter', Flags.string({aliases: ['z']}), '-z big', 'big'],
    ['a URL', Flags.url(), '--size http://mq/', new URL('http://mq/')],
    ['a computed default', Flags.string({default: async () => 'big'}), '-q', 'big'],
    ['a parse that uses the command', Flags.string({parse: async (_, {config}) => config.bin}), '--size 1', 'rmqctl'],
  ])('works with %s', async (_, size, line, expected) => {
    expect(await receive({size}, line)).toHaveProperty('size', expected)
  })

  it.each<[string, FlagInput, string]>([
    ['invalid value for --size: 3 (3 is odd)', {size: rejecting()}, '--size 3'],
    ['invalid value for --size (3 is odd)', {size: rejecting(list)}, '--size 3'],
    ['invalid value for --size (expected an integer)', {size: Flags.integer(list)}, '--size 1,x'],
    ['invalid value for -z: ****', {'new-password': rejecting({char: 'z'})}, '-z s3cret'],
    ['invalid value for --new-password', {'new-password': rejecting(list)}, '--new-password s3cret'],
  ])('is rejected with "%s"', async (message, flags, line) => {
    await expect(receive(flags, line)).rejects.toMatchObject({exitCode: 64, message})
  })

  it.each<[string, FlagInput]>([
    ['needs `multipleNonGreedy: true`', {size: Flags.string({multiple: true})}],
    ['cannot use allowStdin', {size: Flags.string({allowStdin: true})}],
    ['cannot use deprecateAliases', {size: Flags.string({aliases: ['length'], deprecateAliases: true})}],
    ['cannot have `options` that start with a dash', {size: Flags.string({options: ['-x']})}],
    ['cannot use -s, which is the global option --silent', {size: Flags.string({char: 's'})}],
    ['has the name of a connection option', {key: Flags.string()}],
    ['has the name of a global option of another type', {node: Flags.boolean()}],
  ])('fails the build because it %s', (reason, flags) => {
    expect(() => assertSupportedFlags('example', flags)).toThrow(`of example ${reason}`)
  })
})

it('reports an argument that its parse rejects as a usage error', async () => {
  const args = {size: Args.integer()}
  expect(await receive({}, '3', args)).toHaveProperty('size', 3)
  const message = 'invalid value for <size> (expected an integer)'
  await expect(receive({}, 'x', args)).rejects.toMatchObject({exitCode: 64, message})
})

describe('the help text of a flag', () => {
  it('does not decide whether its value is optional', async () => {
    await expect(receive({size: Flags.string({helpValue: '[<size>]'})}, '--size')).rejects.toThrow('needs a value')
    expect(await receive({size: withOptionalValue(Flags.string())}, '--size')).toHaveProperty('size', '')
  })

  it('does not decide whether it exists in compatibility mode', () => {
    const {added} = extensionFlags({added: Flags.boolean()})
    const flags = {added: {...added, helpGroup: 'OTHER'}, original: Flags.boolean({helpGroup: 'EXTENSION'})}
    expect(Object.keys(getCompatibleFlagDefinitions({flags})).filter((name) => name in flags)).toEqual(['original'])
  })

  it('shows a path only if the shell completes one', async () => {
    const commands = [...Object.values(readCommands()), {id: '', flags: globalFlags}]
    const pathFlags = commands.flatMap(({id, flags}) =>
      Object.entries(flags)
        .filter(([, flag]) => 'helpValue' in flag && /^<(file|directory)>$/.test(`${flag.helpValue}`))
        .map(([name]) => ({id, name})),
    )
    expect(pathFlags.length).toBeGreaterThan(10)
    for (const flag of pathFlags) {
      const {allowsFiles} = await completeValue({
        ...flag,
        Class: undefined,
        flags: {},
        context,
        isArgument: false,
        prefix: '',
      })
      expect(allowsFiles, `add ${flag.name} to pathNames`).toBe(true)
    }
  })
})
