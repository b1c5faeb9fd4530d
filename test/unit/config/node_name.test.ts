import {hostname} from 'node:os'

import {describe, expect, it} from 'vitest'

import {qualifyNodeName} from '../../../src/config/node_name.ts'

describe('a node name', () => {
  it('gets the short name of this host if it has no host', () => {
    expect(qualifyNodeName('rabbit')).toBe(`rabbit@${hostname().split('.')[0]}`)
    expect(qualifyNodeName('rabbit@')).toBe(`rabbit@${hostname().split('.')[0]}`)
    expect(qualifyNodeName('rabbit-1_a@mq.example')).toBe('rabbit-1_a@mq.example')
    expect(qualifyNodeName('@mq.example')).toBe('rabbit@mq.example')
  })

  for (const [name, part] of [
    ...['', 'a b@host', 'ä@host', 'a.b'].map((name) => [name, 'node name head'] as const),
    ...['rabbit@-x', 'rabbit@a@b', '@a b', 'rabbit@ho st', 'rabbit@host '].map((name) => [name, 'hostname'] as const),
  ]) {
    it(`is refused: ${JSON.stringify(name)}`, () => {
      expect(() => qualifyNodeName(name)).toThrow(expect.objectContaining({exit: 'dataError', layout: 'bare'}))
      expect(() => qualifyNodeName(name)).toThrow(new RegExp(`^Unsupported node name: ${part} `))
    })
  }
})
