import {readFileSync} from 'node:fs'

import {describe, expect, it} from 'vitest'

import {renderSvg} from '../../../scripts/screenshots/svg.ts'

it('the screenshot below a command in README shows that command', () => {
  const read = (file: string) => readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8')
  const all = [...read('README.md').matchAll(/```sh\n(\S.*)\n```\n\n!\[[^\]]*\]\((.*)\)/g)]
  expect(all).not.toHaveLength(0)
  for (const [, command = '', image = ''] of all) expect(read(image).replace(/<[^>]*>/g, '')).toContain(command)
})

describe('a screenshot', () => {
  it('escapes text and keeps its style', () => {
    const svg = renderSvg('\u001b[1mname\u001b[0m    state\na<b     \u001b[31mdown\u001b[39m', 'A <list>')
    expect(svg).toContain('<title id="title">A &#60;list&#62;</title>')
    expect(svg).toContain('font-weight="bold">name</text>')
    expect(svg).toContain('>a&#60;b</text>')
    expect(svg).toContain('fill="#ff7b72">down</text>')
  })

  it('swaps the colours of reversed text', () => {
    const svg = renderSvg('\u001b[7mon\u001b[0m', 'x')
    expect(svg).toMatch(/<rect [^>]*fill="#e6edf3"\/>/)
    expect(svg).toContain('fill="#161b22">on</text>')
  })
})
