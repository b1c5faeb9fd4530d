import {describe, expect, it} from 'vitest'

import {toConnectionArgs} from '../../../../src/cli/parser/connection_args.js'

describe('the connection options for a suggested command', () => {
  it.each([
    [{}, ''],
    [{vhost: ['orders'], formatter: ['json'], profile: ['prod']}, '--profile prod'],
    [
      {url: ['http://a', 'http://b'], username: ['alice'], insecure: true},
      '--url http://a --url http://b --username alice --insecure',
    ],
    [{insecure: false}, '--no-insecure'],
    [{password: ['s3cret'], token: ['s3cret'], url: ['http://alice:s3cret@a/x']}, '--url http://a/x'],
  ])('are, of %j: %s', (options, argv) => {
    expect(toConnectionArgs(new Map(Object.entries(options))).join(' ')).toBe(argv)
  })
})
