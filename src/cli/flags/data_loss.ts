import * as Flags from '@oclif/core/flags'
import {NothingChanged} from '../../lib/errors.ts'
import {formatList} from '../../lib/text.ts'
import type {Risk, RiskObject} from '../../model/risks/risk.ts'
import {repeatable} from '../parser/flags.ts'

export const dataLossFlags = {
  'allow-data-loss': Flags.boolean({exclusive: ['allow-data-loss-for'], summary: 'Allow changes that lose messages'}),
  'allow-data-loss-for': repeatable({
    helpValue: '<name>',
    summary: 'Allow only this queue or exchange to lose messages; can be repeated',
  }),
}

export interface DataLossFlags {
  'allow-data-loss'?: boolean
  'allow-data-loss-for'?: readonly string[] | undefined
}

/** Returns an unambiguous name, such as `queue:orders/invoices`. */
const toQualifiedName = ({kind, vhost, name}: RiskObject) => `${kind}:${encodeURIComponent(vhost)}/${name}`

export const hasName = (object: RiskObject, name: string) => object.name === name || toQualifiedName(object) === name

/** Returns whether the flags let an object lose messages. @throws NothingChanged (2) if a name is ambiguous */
export function resolveConsent(flags: DataLossFlags, risks: readonly Risk[]): (object: RiskObject) => boolean {
  const accepted = flags['allow-data-loss-for']?.flatMap((name) => {
    const matches = risks.filter((risk) => hasName(risk, name))
    const names = [...new Set(matches.map(toQualifiedName))]
    if (names.length <= 1) return names
    throw new NothingChanged(`--allow-data-loss-for ${name} is ambiguous: use one of ${formatList(names, 5)}.`)
  })
  return (object) => flags['allow-data-loss'] === true || accepted?.includes(toQualifiedName(object)) === true
}
