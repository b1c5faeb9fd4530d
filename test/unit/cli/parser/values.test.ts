import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import type {FlagInput} from '@oclif/core/interfaces'
import {parse} from '@oclif/core/parser'
import * as fc from 'fast-check'
import {describe, expect, it} from 'vitest'

import {globalFlags} from '../../../../src/cli/parser/flags.ts'
import {fromOclifError} from '../../../../src/cli/parser/oclif_errors.ts'
import {parseTokens, tokenize} from '../../../../src/cli/parser/tokenize.ts'
import {toParserInput} from '../../../../src/cli/parser/values.ts'

async function parseArgv(typed: string[], flags: FlagInput) {
  const args = {names: Args.string({multiple: true})}
  const {argv, ...input} = toParserInput(await parseTokens(tokenize(typed), flags), {args, flags})
  return parse(argv, input)
}

describe("oclif's parser", () => {
  it('receives every value unchanged, also one that looks like an option', async () => {
    const lookalikes = [
      '',
      '-',
      '--',
      '-5',
      '-secret',
      '--quiet',
      '--no-insecure',
      '--constructor',
      '-p=a',
      '\0',
      'ä\n',
    ]
    const text = fc.oneof(fc.string(), fc.constantFrom(...lookalikes))
    const texts = fc.array(text, {minLength: 1})
    await fc.assert(
      fc.property(text, texts, texts, async (password, url, names) => {
        const typed = [`--password=${password}`, ...url.map((each) => `--url=${each}`), '--', ...names]
        const {args, flags} = await parseArgv(typed, globalFlags)
        expect({args, flags}).toEqual({args: {names}, flags: {password, url}})
      }),
      {numRuns: 500},
    )
  })

  it('needs no global option that is absent', async () => {
    expect((await parse([], {flags: globalFlags})).flags).toEqual({})
  })

  it.each<[sentence: string, settings: Record<string, unknown>, typed: string[]]>([
    ['--a is required', {required: true}, []],
    ['--a must be one of x, y', {options: ['x', 'y']}, ['--a=-s3cret to be one of: s3cret\n']],
    ['--a cannot be combined with --b', {exclusive: ['b']}, ['--a=1', '--b=s3cret\ns3cret']],
    ['--a requires --b', {dependsOn: ['b']}, ['--a=s3cret']],
    ['--a requires one of --b', {relationships: [{type: 'some', flags: ['b']}]}, ['--a=s3cret']],
    ['exactly one of --a, --b is required', {exactlyOne: ['a', 'b']}, []],
    ['at least one of --a, --b is required', {atLeastOne: ['a', 'b']}, []],
    ['Only the following can be provided when using --a: --c', {combinable: ['c']}, ['--a=1', '--b=s3cret']],
  ])('has its error converted to the usage error "%s"', async (message, settings, typed) => {
    const error = await parseArgv(typed, {a: Flags.string(settings), b: Flags.string()}).catch(fromOclifError)
    expect(error).toMatchObject({name: 'UsageError', exitCode: 64, message})
  })
})
