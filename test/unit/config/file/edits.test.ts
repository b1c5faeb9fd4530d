import {parse, stringify} from 'smol-toml'
import {describe, expect, it} from 'vitest'
import {type ProfileValue, removeProfile, upsertProfile} from '../../../../src/config/file/edits.ts'
import {scanStatements} from '../../../../src/config/file/statements.ts'
import {ToolError} from '../../../../src/lib/errors.ts'

/** Makes numbers that look random but are the same in each run. */
function drawing(seed: number) {
  let state = seed
  return (below: number) => {
    state = (state * 1_103_515_245 + 12_345) % 2_147_483_648
    return Math.floor((state / 2_147_483_648) * below)
  }
}

const samples = [
  'a',
  'b"c',
  "it's",
  '# no',
  '[x]',
  '"""',
  "'''",
  'a.b',
  '\\',
  'ü😀',
  '',
  'line\nfeed',
  '=',
  '\t',
  ']',
  '\u007f',
]

/** Makes a TOML text with comments, empty lines and unusual spaces. */
function textOf(draw: (below: number) => number): string {
  const sample = () => samples[draw(samples.length)] ?? ''
  const eol = draw(4) === 0 ? '\r\n' : '\n'
  const scalar = () => {
    const text = JSON.stringify(sample()).replaceAll('\u007f', '\\u007F')
    const literal = `'${sample().replaceAll(/['\n\u007f]/g, '')}'`
    return [text, literal, '1', 'true', '1979-05-27', `"""\\"${eol}[q]${eol}""""`, `'''${eol}# q''''`][draw(7)] ?? '0'
  }
  const value = () => {
    if (draw(5) > 0) return scalar()
    return draw(2) ? `[ ${scalar()},${eol} # ]${eol} [${scalar()}] ]` : `{ x = ${scalar()}, "y z" = [${scalar()}] }`
  }
  const lines: string[] = []
  const noise = () => {
    if (draw(3) === 0) lines.push(['', '# [no] = "', '  ', '\t# ü'][draw(4)] ?? '')
  }
  for (let table = 0; table < 1 + draw(4); table++) {
    noise()
    lines.push(`[ "p${table}" ]${draw(2) ? ' # [x]' : ''}`)
    for (let key = 0; key < draw(4); key++) {
      noise()
      lines.push(`${draw(2) ? '  ' : ''}"k${key}"=${value()}${draw(2) ? ' # "' : ''}`)
    }
    noise()
  }
  return lines.join(eol) + (draw(3) ? eol : '')
}

const seeds = Array.from({length: 1500}, (_, seed) => seed)

describe('edits of a TOML document', () => {
  it('are read back by the parser, with any other content', () => {
    let left = 0
    for (const seed of seeds) {
      const draw = drawing(seed)
      const text = textOf(draw)
      const name = `p${draw(5)}`
      const value = samples[draw(samples.length)] ?? ''
      const before: Record<string, Record<string, unknown>> = JSON.parse(JSON.stringify(parse(text)))
      const {k1: _gone, ...kept} = before[name] ?? {}
      const edited = upsertProfile(
        text,
        name,
        new Map<string, ProfileValue | undefined>([
          ['k0', value],
          ['k1', undefined],
          ['k.9', [value]],
        ]),
        'x',
      )
      expect(JSON.parse(JSON.stringify(parse(edited))), text).toEqual({
        ...before,
        [name]: {...kept, k0: value, 'k.9': [value]},
      })
      const comments = (all: string) => all.match(/^\s*#.*$/gm)?.length ?? 0
      // A removed value may take its own comments along.
      if (!before[name]) expect(comments(edited), text).toBe(comments(text))
      const {[name]: _profile, ...others} = before
      expect(JSON.parse(JSON.stringify(parse(removeProfile(edited, name, 'x')))), edited).toEqual(others)
      left++
    }
    expect(left).toBe(seeds.length)
  })

  it('are refused if the profile is not written as a table', () => {
    for (const text of ['[[a]]\nx = 1\n', 'a = [1]\n', 'a.b.c = 1\n'])
      expect(() => upsertProfile(text, 'a', new Map([['b', 'c']]), 'The profile')).toThrow(ToolError)
  })

  it('are refused if TOML cannot contain them', () => {
    expect(() => upsertProfile('', 'a', new Map([['b', '\ud800']]), 'The profile')).toThrow(/cannot edit safely/)
  })
})

it('the statements of a TOML document contain all of its settings', () => {
  for (const seed of seeds) {
    const text = textOf(drawing(seed))
    const statements = scanStatements(text).map(({start, end}) => text.slice(start, end))
    expect(stringify(parse(statements.join(text.includes('\r\n') ? '\r\n' : '\n'))), text).toEqual(
      stringify(parse(text)),
    )
  }
})
