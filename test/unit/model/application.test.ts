import {expect, it} from 'vitest'
import {formatApplication} from '../../../src/model/application.ts'

it.each([
  ['10.0.0.5', 'billing (10.0.0.5, 2 connections)'],
  ['', 'billing (2 connections)'],
])('formats an application with several connections from the host %j', (host, expected) => {
  expect(formatApplication({name: 'billing', product: '', user: '', host, connections: ['a', 'b']})).toBe(expected)
})
