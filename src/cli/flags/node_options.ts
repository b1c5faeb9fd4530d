import * as Flags from '@oclif/core/flags'

import {UsageError} from '../../lib/errors.js'

export const pluginModes = {
  online: Flags.boolean({allowNo: true, summary: 'Ask the node, which must be running'}),
  offline: Flags.boolean({allowNo: true, summary: "Use only the files on the node's machine"}),
}

interface PluginModes {
  online?: boolean | undefined
  offline?: boolean | undefined
}

export function expectOneMode({online, offline}: PluginModes): void {
  if (online && offline) throw UsageError.badArgument('Cannot set both online and offline')
}

export function expectPlugins(plugins: readonly string[] | undefined, flags: PluginModes & {all: boolean}): void {
  if (!plugins && !flags.all) throw UsageError.notEnoughArguments()
  if (plugins && flags.all) throw UsageError.badArgument('Cannot set both --all and a list of plugins')
  expectOneMode(flags)
}

export const offline = {offline: Flags.boolean({summary: 'Do not contact the node'})}

export const duration = {
  duration: Flags.integer({
    char: 'd',
    helpValue: '<seconds>',
    summary: 'How long to follow (default: until interrupted)',
  }),
}

export const verbose = {verbose: Flags.boolean({char: 'V', summary: 'Print all columns'})}

export const unit = {unit: Flags.string({hidden: true, helpValue: '<unit>'})}

export const streamReference = {
  stream: Flags.string({helpValue: '<stream>', summary: 'Name of the stream'}),
  reference: Flags.string({helpValue: '<reference>', summary: 'Name of the consumer or consumer group'}),
}

/** The original requires both options. */
export function expectReference({stream, reference}: {stream?: string | undefined; reference?: string | undefined}) {
  if (stream === undefined || reference === undefined) throw UsageError.notEnoughArguments()
}
