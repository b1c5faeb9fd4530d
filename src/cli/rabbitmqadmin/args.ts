import {assertNoNewline} from '../../client/api/session/index.ts'
import {path} from '../../client/http/path.ts'
import {isObject, type Json} from '../../lib/json.ts'
import {redactSecrets} from '../../lib/redact.ts'
import {parseUserJson} from '../../lib/user_json.ts'
import {AdminUsageError} from './errors.ts'
import type {CommandSyntax} from './resources.ts'
import type {CommandSettings} from './session.ts'

/** The JSON body of a rabbitmqadmin request: the command's `name=value` arguments, plus the defaults of the omitted ones. */
export type AdminRequestBody = Record<string, Json>

/** Parses arguments such as `name=orders durable=true`. @throws AdminUsageError */
export async function parseArgs(
  args: readonly string[],
  syntax: CommandSyntax,
  {vhost, declareVhost}: Pick<CommandSettings, 'vhost' | 'declareVhost'>,
): Promise<AdminRequestBody> {
  const {mandatory, optional = {}, json = []} = syntax
  const knownNames = new Set([...mandatory.flat(), ...Object.keys(optional)])
  const body: AdminRequestBody = {}
  for (const [name, value] of Object.entries(optional)) if (value !== undefined) body[name] = value
  for (const [index, arg] of args.entries()) {
    const [, name, value = ''] = /^([^=]*)=(.*)$/s.exec(arg) ?? []
    if (name === undefined)
      throw new AdminUsageError(`Argument "${redactArg(arg, args[index - 1])}" not in the name=value format`)
    if (!knownNames.has(name)) throw new AdminUsageError(`Argument "${name}" is not recognised`)
    body[name] = json.includes(name) ? await parseJson(value) : value
  }
  assertMandatoryArgs(body, syntax)
  return mandatory.includes('vhost') ? body : {...body, vhost: vhost || declareVhost}
}

function assertMandatoryArgs(body: AdminRequestBody, {mandatory}: CommandSyntax): void {
  for (const alternatives of mandatory) {
    const names = [alternatives].flat()
    if (names.some((name) => name in body)) continue
    throw new AdminUsageError(
      names.length === 1
        ? `mandatory argument "${names[0]}" is required`
        : `one of mandatory arguments "[${names.map((name) => `'${name}'`).join(', ')}]" is required`,
    )
  }
}

/** An argument without an equals sign may be a password, as in `password= hunter2` or `password hunter2`. */
const redactArg = (arg: string, previous = '') => redactSecrets(arg, previous.replace(/=.*$/s, ''))

async function parseJson(text: string): Promise<Json> {
  try {
    return await parseUserJson(text, 'last')
  } catch {
    throw new InvalidJsonError(redactSecrets(text))
  }
}

class InvalidJsonError extends AdminUsageError {
  override get report() {
    return `ERROR: Could not parse JSON:\n  ${this.message}`
  }
}

/** Fills a path template from the body. @throws InvalidName if a value is missing or cannot be a path segment */
export function expandPathTemplate(template: string, body: AdminRequestBody): string {
  const type = body.destination_type
  const values: AdminRequestBody = {...body, ...(typeof type === 'string' && {destination_letter: type.slice(0, 1)})}
  const isAmqpResource = /^\/(queues|exchanges|bindings)\//.test(template)
  return template.replace(/\/\{(\w+)\}/g, (_, name: string) => {
    const value = String(values[name] ?? '')
    if (isAmqpResource && name !== 'vhost') assertNoNewline(value)
    return path`/${value}`
  })
}

/** Copies `queue_type` to the queue argument `x-queue-type`, which is where the broker reads it. */
export function withQueueType(body: AdminRequestBody): AdminRequestBody {
  const {queue_type: type, arguments: queueArguments} = body
  if (type === undefined) return body
  if (!isObject(queueArguments)) throw new AdminUsageError('arguments must be a JSON object')
  return {...body, arguments: {...queueArguments, 'x-queue-type': type}}
}
