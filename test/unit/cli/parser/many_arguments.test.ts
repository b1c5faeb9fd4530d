import * as Args from '@oclif/core/args'
import {parse} from '@oclif/core/parser'
import {expect, it} from 'vitest'
import {toParserInput} from '../../../../src/cli/parser/values.ts'

it("parses 10,000 arguments without passing them to oclif's quadratic parser", async () => {
  const numbers = Array.from({length: 10_000}, (_, index) => index)
  const definitions = {args: {name: Args.string(), numbers: Args.integer({multiple: true})}, flags: {}}
  const {argv, ...input} = toParserInput({args: ['a', ...numbers.map(String)], options: new Map()}, definitions)
  expect(argv).toEqual(['--', 'a', '0'])
  expect((await parse(argv, input)).args).toEqual({name: 'a', numbers})
})
