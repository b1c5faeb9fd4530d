import {createPublicKey} from 'node:crypto'

import * as Flags from '@oclif/core/flags'

import {UsageError} from '../../lib/errors.ts'

export const signingKeyFlags = {
  json: Flags.string({helpValue: '<key>', summary: 'Key as JSON'}),
  pem: Flags.string({helpValue: '<key>', summary: 'Public key as PEM'}),
  'pem-file': Flags.string({helpValue: '<file>', summary: "File with the public key, on the node's machine"}),
}

/** The fields that a JSON Web Key must have, by key type (`kty`). */
const requiredJwkFields: Record<string, string[]> = {oct: ['k'], RSA: ['n', 'e'], EC: ['crv', 'x', 'y']}

type SigningKeyFlags = {[F in keyof typeof signingKeyFlags]?: string | undefined}

/** Checks that there is one valid key. --pem-file is on the node's machine, and is not read. @throws UsageError */
export function assertSigningKey({json, pem, 'pem-file': file}: SigningKeyFlags): void {
  const keys = [json, pem, file].filter((key) => key !== undefined)
  if (keys.length === 0) throw UsageError.badArgument('No key specified')
  if (keys.length > 1) throw UsageError.badArgument('There can be only one key type')
  if (json !== undefined) assertJsonKey(json)
  if (pem !== undefined && !isPublicKey(pem)) throw new UsageError('"Unable to read a key from the PEM string"')
}

function assertJsonKey(json: string): void {
  const key = parseKey(json)
  const type = key.kty
  if (typeof type !== 'string') throw UsageError.badArgument('Json key should contain "kty" field')
  const isComplete = (requiredJwkFields[type] ?? []).every((field) => field in key)
  // "fot" is a typo in rabbitmqctl.
  if (!isComplete) throw UsageError.badArgument(`Key fields are missing fot kty ${JSON.stringify(type)}`)
}

function parseKey(json: string): Record<string, unknown> {
  try {
    return Object(JSON.parse(json))
  } catch {
    throw UsageError.badArgument('Invalid JSON')
  }
}

function isPublicKey(pem: string): boolean {
  try {
    return createPublicKey(pem).type === 'public'
  } catch {
    return false
  }
}
