import {expect, it} from 'vitest'
import type {ReceivedMessage} from '../../../../src/client/api/messages/index.js'
import {findRestoreBlocker} from '../../../../src/client/api/messages/losses.js'

it.each([
  [{properties: {message_id: 'a\ufffd'}}, 'its message_id may contain binary data'],
  [{routing_key: '\ufffd'}, 'its routing_key may contain binary data'],
  [{properties: {headers: {table: {'\ufffd': 1}}}}, 'a header name may contain binary data'],
  // The broker describes these if they are binary, so the character is genuine.
  [{payload: '\ufffd', properties: {headers: {text: '\ufffd'}}}, undefined],
])('a replacement character in %j blocks a backup with the reason %j', async (fields, reason) => {
  const message = {exchange: '', routing_key: 'q', payload: '', properties: {}, ...fields} as ReceivedMessage
  expect(await findRestoreBlocker(message, async () => 'guest')).toBe(reason)
})
