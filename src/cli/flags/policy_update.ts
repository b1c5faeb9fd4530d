import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import type {InferredArgs, InferredFlags} from '@oclif/core/interfaces'
import type {HttpClient} from '../../client/http/client.ts'
import {UsageError} from '../../lib/errors.ts'
import {omitUndefined} from '../../lib/json.ts'
import type {Kind} from '../../operations/definitions/kinds/kind.ts'
import {expectsString} from '../../operations/definitions/load/schema.ts'
import type {AnalysisOptions} from '../../operations/definitions/plan/effects.ts'
import {planPolicyUpdate} from '../../operations/definitions/plan/policy_update.ts'
import {integer, repeatable, vhost} from '../parser/flags.ts'
import {dataLossFlags} from './data_loss.ts'
import {parsePairs} from './pairs.ts'
import {policyArgs} from './policies.ts'

export const policyUpdateArgs = {
  name: policyArgs.name,
  'key=value': Args.string({multiple: true, description: 'Key to add or change, such as max-length=1000'}),
}

export const policyUpdateFlags = {
  ...vhost,
  unset: repeatable({helpValue: '<key>', summary: 'Key to remove; can be repeated'}),
  pattern: Flags.string({helpValue: '<regexp>', summary: 'New pattern for the names that the policy applies to'}),
  priority: integer({helpValue: '<priority>', summary: 'New priority, an integer'}),
  'apply-to': Flags.string({
    helpValue: '<apply-to>',
    summary:
      'New apply-to value: queues, exchanges or all; on 3.12 and later, also classic_queues, quorum_queues or streams',
  }),
  ...dataLossFlags,
  'dry-run': Flags.boolean({summary: 'Print the plan and change nothing'}),
}

type UpdateArgs = InferredArgs<typeof policyUpdateArgs>
type UpdateFlags = InferredFlags<typeof policyUpdateFlags> & {vhost: string}

const toFields = (flags: UpdateFlags) =>
  omitUndefined({pattern: flags.pattern, priority: flags.priority, 'apply-to': flags['apply-to']})

/** @throws UsageError (64) if the command line changes nothing, has a malformed pair, or names a key twice */
export function validatePolicyUpdate({'key=value': pairs = []}: UpdateArgs, flags: UpdateFlags): void {
  if (pairs.some((pair) => !/^[^={]+=/.test(pair)))
    throw new UsageError('write each key as key=value, such as max-length=1000')
  const keys = [...pairs.map((pair) => pair.slice(0, pair.indexOf('='))), ...(flags.unset ?? [])]
  if (keys.length === 0 && Object.keys(toFields(flags)).length === 0)
    throw new UsageError('specify a change: key=value, --unset, --pattern, --priority or --apply-to')
  const field = keys.find((key) => ['pattern', 'priority', 'apply-to'].includes(key))
  if (field) throw new UsageError(`${field} is not a definition key: change it with --${field}`)
  if (flags.unset?.some((key) => !/^[^,=\s]+$/.test(key)))
    throw new UsageError('--unset takes one key, without a value: repeat the option for each key')
  const repeatedKey = keys.find((key, index) => keys.indexOf(key) !== index)
  if (repeatedKey !== undefined) throw new UsageError(`the key ${repeatedKey} is specified twice`)
}

/** Plans the update. A value stays a string if its key takes one, as in `dead-letter-routing-key=404`. */
export async function planUpdate(
  client: HttpClient,
  kind: Kind,
  args: UpdateArgs,
  flags: UpdateFlags,
  options: AnalysisOptions,
) {
  const set = await parsePairs('key', args['key=value'], (key) => expectsString(['policies', 0, 'definition', key]))
  const update = {vhost: flags.vhost, name: args.name, fields: toFields(flags), set, unset: flags.unset ?? []}
  return planPolicyUpdate(client, kind, update, options)
}
