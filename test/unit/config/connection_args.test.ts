import {describe, expect, it} from 'vitest'

import {toConnectionArgs} from '../../../src/config/connection_args.ts'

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

it.each([
  ['proxy', 'alice:s3cret@proxy:3128', 'proxy:3128'],
  ['url', 'alice:s3cret@mq:15672', 'mq:15672'],
  ['ssh', 'alice:s3cret@bastion:22', 'alice@bastion:22'],
  ['ssh', 'alice@bastion:22', 'alice@bastion:22'],
  ['kube-context', 'admin@prod', 'admin@prod'],
])('a suggested command has --%s %s as %s', (name, value, expected) => {
  expect(toConnectionArgs(new Map([[name, [value]]]))).toEqual([`--${name}`, expected])
})
