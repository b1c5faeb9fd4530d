import {ToolError, UsageError} from '../../lib/errors.js'
import {findCommand} from './find_command.js'
import type {Invocation} from './invocation.js'
import {type CommandClass, createCommand, loadCommand, type Runnable} from './load.js'
import {readManifest} from './manifest.js'
import {readOptions} from './read_options.js'
import {toolNamed} from './tools.js'

/**
 * Reads words for a command that the program itself runs, as if they had been typed after `rmqctl`.
 *
 * @param id the command's id, such as `diagnostics:check_alarms`
 * @param Class has other arguments and options than the command
 */
export async function readWords(id: string, words: readonly string[], Class?: CommandClass): Promise<Invocation> {
  const tool = toolNamed('rmqctl')
  const found = await findCommand([...id.split(':'), ...words], {tool, manifest: readManifest(tool)})
  if (!found.command) throw new ToolError(`there is no command '${id}'`, 'usage')
  const invocation = await readOptions(found, Class ?? (await loadCommand(found.command.id)))
  // `main` obeys these before it runs a command.
  const early = ['help', 'print-curl'].find((name) => invocation.options.has(name))
  if (early) throw new UsageError(`--${early} has no effect here`)
  return invocation
}

/** Makes a command that the program itself runs, from the same parameters. */
export async function prepareCommand(id: string, words: readonly string[], Class?: CommandClass): Promise<Runnable> {
  const invocation = await readWords(id, words, Class)
  return createCommand(Class ?? (await loadCommand(invocation.command?.id ?? id)), invocation)
}

/** Finds the id of a command by its class. */
export async function findId(Class: CommandClass): Promise<string> {
  for (const id of Object.keys(readManifest(toolNamed('rmqctl')).names))
    if ((await loadCommand(id)) === Class) return id
  throw new TypeError(`${Class.name} is no command of the build.`)
}
