import {readFileSync} from 'node:fs'

import {describe, expect, it} from 'vitest'

import {renderSvg} from '../../../scripts/pictures/svg.js'

it('the picture below a command in README shows that command', () => {
  const read = (file: string) => readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8')
  const all = [...read('README.md').matchAll(/```sh\n(\S.*)\n```\n\n!\[[^\]]*\]\((.*)\)/g)]
  expect(all).not.toHaveLength(0)
  for (const [, command = '', image = ''] of all) expect(read(image).replace(/<[^>]*>/g, '')).toContain(command)
})

describe('the picture of a screen', () => {
  it('has each word at its column, in its colour', () => {
    const svg = renderSvg('\u001b[1mname\u001b[0m    state\na<b     \u001b[31mdown\u001b[39m', 'A <list>')
    expect(svg).toContain('<title id="title">A &#60;list&#62;</title>')
    expect(svg).toContain('<text x="16.0" y="30" textLength="33.6" font-weight="bold">name</text>')
    expect(svg).toContain('<text x="83.2" y="30" textLength="42.0">state</text>')
    expect(svg).toContain('<text x="16.0" y="49" textLength="25.2">a&#60;b</text>')
    expect(svg).toContain('<text x="83.2" y="49" textLength="33.6" fill="#ff7b72">down</text>')
  })

  it('swaps the colours of reversed text', () => {
    const svg = renderSvg('\u001b[7mon\u001b[0m', 'x')
    expect(svg).toContain('<rect x="16.0" y="16" width="16.8" height="19" fill="#e6edf3"/>')
    expect(svg).toContain('<text x="16.0" y="30" textLength="16.8" fill="#161b22">on</text>')
  })
})
