import {describe, expect, it} from 'vitest'

import {pages} from '../../helpers/pages.ts'

/** The first example starts within this many lines, so that it shows on the first screen. */
const maxLinesBeforeExample = 15
const maxCaveats = 5

const listPages = (directory: string) => Object.entries(pages).filter(([page]) => page.startsWith(directory))

describe.each(listPages('docs/guides/'))('%s', (_, text) => {
  it('has an example on the first screen', () => {
    expect(text.split('\n').slice(0, maxLinesBeforeExample)).toContainEqual(expect.stringMatching(/^```/))
  })

  it('names no test or source file', () => {
    expect(text.match(/\b(test|src|scripts)\/[\w/.]*|\w+\.test\.ts/g) ?? []).toEqual([])
  })

  it('has caveats only in a short last section', () => {
    const [recipe = '', ...sections] = text.split('\n## Caveats\n')
    expect(recipe.match(/^#+ .*\b(caveats?|limitations?|tests|coverage)\b.*/gim) ?? []).toEqual([])
    expect(sections.length).toBeLessThanOrEqual(1)
    const [caveats = ''] = sections
    expect(caveats).not.toMatch(/^[#|]/m)
    expect(caveats.match(/^- /gm)?.length ?? 0).toBeLessThanOrEqual(maxCaveats)
  })
})

it('the reference names no test file', () => {
  const citing = listPages('docs/reference/').filter(([, text]) => text.includes('`test/'))
  expect(citing.map(([page]) => page)).toEqual([])
})
