/** @see https://www.rabbitmq.com/docs/passwords#credential-validation */

import {getProplistValue} from '../../../lib/erlang/parse.ts'
import {Atom} from '../../../lib/erlang/term.ts'
import type {HttpClient} from '../../http/client.ts'
import * as environment from '../nodes/environment.ts'

/**
 * Reconstructs the message with which the broker's `credential_validator` rejects a password, because the API's error
 * omits it: `GET /api/config/effective`.
 *
 * @returns `undefined` if the settings cannot be read, or if the validator is not one of RabbitMQ's own
 */
export async function findRejectionMessage(client: HttpClient): Promise<string | undefined> {
  const settings = (await environment.findSetting(client, 'credential_validator')) ?? []
  const backend = getProplistValue(settings, 'validation_backend')
  const minLength = getProplistValue(settings, 'min_length')
  const name = backend instanceof Atom && backend.name
  if (name === 'rabbit_credential_validator_password_regexp')
    return 'provided password does not match the validator regular expression'
  if (name === 'rabbit_credential_validator_min_password_length' && minLength !== undefined)
    return `minimum required password length is ${minLength}`
  return undefined
}
