import * as Flags from '@oclif/core/flags'
import type {InferredFlags} from '@oclif/core/interfaces'

import {MissingFromApi, UsageError} from '../../lib/errors.ts'

export const pluginModeFlags = {
  online: Flags.boolean({allowNo: true, summary: 'Contact the node, which must be running'}),
  offline: Flags.boolean({allowNo: true, summary: "Use only the files on the node's machine"}),
}

type PluginModeFlags = Partial<InferredFlags<typeof pluginModeFlags>>

export function assertSingleMode({online: isOnline, offline: isOffline}: PluginModeFlags): void {
  if (isOnline && isOffline) throw UsageError.badArgument('Cannot set both online and offline')
}

/**
 * @param subject what --offline reads, such as `the enabled plugins file`
 * @throws MissingFromApi (69) for --offline, because the management API needs a running node
 */
export function assertOnlineMode(flags: PluginModeFlags, subject: string): void {
  assertSingleMode(flags)
  if (flags.offline) throw new MissingFromApi(`the management API cannot read ${subject}`, 'omit --offline')
  if (flags.online === false) throw UsageError.badArgument('Cannot set online and offline to false')
}

export function assertPluginSelection(
  plugins: readonly string[] | undefined,
  flags: PluginModeFlags & {all: boolean},
): void {
  if (!plugins && !flags.all) throw UsageError.notEnoughArguments()
  if (plugins && flags.all) throw UsageError.badArgument('Cannot set both --all and a list of plugins')
  assertSingleMode(flags)
}

export const offlineFlag = {offline: Flags.boolean({summary: 'Do not contact the node'})}

export const durationFlag = {
  duration: Flags.integer({
    char: 'd',
    helpValue: '<seconds>',
    summary: 'How long to follow (default: until interrupted)',
  }),
}

export const unitFlag = {unit: Flags.string({hidden: true, helpValue: '<unit>'})}

export const streamReferenceFlags = {
  stream: Flags.string({helpValue: '<stream>', summary: 'Name of the stream'}),
  reference: Flags.string({helpValue: '<reference>', summary: 'Name of the consumer or consumer group'}),
}

/** Requires both --stream and --reference, as RabbitMQ's CLI tools do. @throws UsageError (64) */
export function assertStreamReference({stream, reference}: Record<'stream' | 'reference', string | undefined>) {
  if (stream === undefined || reference === undefined) throw UsageError.notEnoughArguments()
}
