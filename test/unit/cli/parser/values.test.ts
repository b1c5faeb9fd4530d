import {readdirSync} from 'node:fs'
import {join} from 'node:path'
import {fileURLToPath} from 'node:url'

import {Parser} from '@oclif/core'
import type {ArgInput, FlagInput} from '@oclif/core/interfaces'
import fc from 'fast-check'
import {describe, expect, it} from 'vitest'

import {globalFlags, tableFlags} from '../../../../src/cli/parser/flags.js'
import {parseTokens, tokenize} from '../../../../src/cli/parser/tokenize.js'
import {parseValues} from '../../../../src/cli/parser/values.js'

const folder = fileURLToPath(new URL('../../../../src/commands', import.meta.url))
const files = readdirSync(folder, {recursive: true, encoding: 'utf8'}).filter((file) => file.endsWith('.ts'))

/** An option or an argument as it was typed, and as oclif's own parser takes it. */
interface Part {
  typed: string[]
  plain: string[]
}

const text = fc
  .oneof(fc.string(), fc.constantFrom('', ' ', 'a=b', '-5', 'ä\n'))
  .filter((value) => !/^-(?!\d)/.test(value))
const count = fc.integer({min: 1, max: 100}).map(String)

/** Values that an option takes: a whole number where it takes no words. */
async function valueFor(flag: FlagInput[string]): Promise<fc.Arbitrary<string>> {
  if (flag.type === 'boolean') return fc.constant('')
  const takesWords = await flag.parse('words', {} as never, flag as never).then(
    () => true,
    () => false,
  )
  return takesWords ? text : count
}

/** One of the ways to type an option. */
async function optionOf(name: string, flag: FlagInput[string]): Promise<fc.Arbitrary<Part[]>> {
  const names = [name, ...(flag.aliases ?? [])].map((long) => `--${long}`)
  const typedName = fc.constantFrom(...names, ...(flag.char ? [`-${flag.char}`] : []))
  if (flag.type === 'boolean') {
    const on = typedName.map((typed) => ({typed: [typed], plain: [`--${name}`]}))
    const off = fc.constant<Part>({typed: [`--no-${name}`], plain: [`--no-${name}`]})
    return fc.array(flag.allowNo ? fc.oneof(on, off) : on, {maxLength: 1})
  }
  const given = fc.tuple(typedName, await valueFor(flag), fc.boolean()).map(([typed, value, isJoined]) => ({
    typed: isJoined ? [`${typed}=${value}`] : [typed, value],
    plain: [`--${name}`, value],
  }))
  return fc.array(given, {maxLength: flag.multiple ? 3 : 1})
}

/** Arguments as a command takes them; the last ones may be missing. */
function argumentsOf(args: ArgInput): fc.Arbitrary<string[]> {
  const all = Object.values(args)
  const least = all.filter(({required}) => required).length
  const most = all.some(({multiple}) => multiple) ? all.length + 2 : all.length
  return fc.array(text, {minLength: least, maxLength: most})
}

describe('the values of options and arguments', () => {
  it.each(files)('are those that oclif reads: %s', async (file) => {
    const Class = (await import(join(folder, file))).default as {args: ArgInput; flags: FlagInput}
    const flags: FlagInput = {...globalFlags, ...tableFlags, ...Class.flags}
    const args = Object.fromEntries(
      Object.entries(Class.args).map(([name, arg]) => [name, {...arg, ignoreStdin: true}]),
    )
    const anyOptions = await Promise.all(Object.entries(flags).map(([name, flag]) => optionOf(name, flag)))
    const line = fc.tuple(fc.tuple(...anyOptions), argumentsOf(args))
    await fc.assert(
      fc.asyncProperty(line, async ([parts, words]) => {
        const options = parts.flat()
        const scanned = await parseTokens(tokenize([...options.flatMap(({typed}) => typed), ...words]), flags)
        const plain = [...options.flatMap((part) => part.plain), '--', ...words]
        const parsed = await Parser.parse(plain, {args, flags})
        expect(scanned.invalid).toEqual([])
        const values = await parseValues(scanned, Class)
        expect(values.args).toEqual(parsed.args)
        // oclif leaves out a switch that is off.
        const isOff = ([name, value]: [string, unknown]) => value === false && parsed.flags[name] === undefined
        const given = Object.entries(values.flags).filter((each) => !isOff(each))
        expect(Object.fromEntries(given)).toEqual(parsed.flags)
      }),
      {numRuns: 20},
    )
  })
})
