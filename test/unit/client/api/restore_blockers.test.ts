import {expect, it} from 'vitest'
import type {ReceivedMessage} from '../../../../src/client/api/messages/index.ts'
import {findRestoreBlocker} from '../../../../src/client/api/messages/losses.ts'
import {mockWhoami} from '../../../helpers/management.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'

mockNetwork()

it.each([
  [{properties: {message_id: 'a\ufffd'}}, 'its message_id may contain binary data'],
  [{routing_key: '\ufffd'}, 'its routing_key may contain binary data'],
  [{properties: {headers: {table: {'\ufffd': 1}}}}, 'a header name may contain binary data'],
  // The broker describes these if they are binary, so the character is genuine.
  [{payload: '\ufffd', properties: {headers: {text: '\ufffd'}}}, undefined],
])('a replacement character in %j blocks a backup with the reason %j', async (fields, reason) => {
  const message = {exchange: '', routing_key: 'q', payload: '', properties: {}, ...fields} as ReceivedMessage
  expect(await findRestoreBlocker(connectToMock(), message)).toBe(reason)
})

it.each<[object, string]>([
  [{properties: {headers: {a: null}}}, 'is null'],
  [{properties: {headers: {a: 'Not UTF-8, base64 is: /w=='}}}, 'contains binary data'],
  [{properties: {headers: {a: 1_700_000_000}}}, 'may be a timestamp'],
  [{properties: {headers: {a: 2.15}}}, 'may be a decimal'],
  [{properties: {user_id: 'web'}}, 'only this user'],
])('a message with %j cannot be restored', async (fields, reason) => {
  if (reason.includes('user')) mockWhoami(['management'])
  const message = {exchange: '', routing_key: 'q', payload: '', ...fields} as ReceivedMessage
  expect(await findRestoreBlocker(connectToMock(), message)).toEqual(expect.stringContaining(reason))
})

it.each([
  ['\u0001', expect.stringContaining('larger than')],
  ['x', undefined],
])('the size of a payload of %j counts as it is in JSON', async (character, reason) => {
  const message = {
    exchange: '',
    routing_key: 'q',
    payload: character.repeat(1_316_667),
    properties: {},
  } as ReceivedMessage
  expect(await findRestoreBlocker(connectToMock(), message)).toEqual(reason)
})

it('a message that is too large for a request cannot be restored', async () => {
  const message = {exchange: '', routing_key: 'q', payload: 'x'.repeat(8_000_000), properties: {}} as ReceivedMessage
  expect(await findRestoreBlocker(connectToMock(), message)).toEqual(expect.stringContaining('larger than'))
})

it.each([
  [['x'], expect.stringContaining('CC and BCC headers exceed')],
  [[], undefined],
])('16 KiB of keys in CC, and %j in BCC, give the reason %j', async (BCC, reason) => {
  const headers = {CC: Array.from({length: 128}, () => 'k'.repeat(128)), BCC}
  const message = {exchange: '', routing_key: 'q', payload: '', properties: {headers}} as unknown as ReceivedMessage
  expect(await findRestoreBlocker(connectToMock(), message)).toEqual(reason)
})
