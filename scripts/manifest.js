import {readdirSync, readFileSync} from 'node:fs'

const inRoot = (path) => new URL(`../${path}`, import.meta.url)

/**
 * Computes the manifest from the classes of all commands. oclif's own manifest would repeat the options of all commands for
 * each one.
 *
 * @param importCommand loads the file of a command by its id, from the build or from the sources
 */
export async function createManifest(importCommand) {
  const {version} = JSON.parse(readFileSync(inRoot('package.json'), 'utf8'))
  const ids = readdirSync(inRoot('src/commands'), {recursive: true})
    .filter((file) => file.endsWith('.ts'))
    .map((file) => file.slice(0, -'.ts'.length).replaceAll(/[\\/]/g, ':'))
    .sort()
  if (ids.length === 0) throw new Error('src/commands has no commands.')
  const entries = await Promise.all(ids.map(async (id) => [id, createEntry(id, (await importCommand(id)).default)]))
  // JSON leaves out the properties that are undefined.
  return JSON.parse(JSON.stringify({version, commands: Object.fromEntries(entries)}))
}

/** Extracts what every start reads to find a command. Only help needs the rest of the manifest. */
export function extractNames({commands}) {
  const names = mapValues(commands, ({aliases}) => aliases)
  return {names, extensions: Object.keys(commands).filter((id) => commands[id].isExtension)}
}

function createEntry(id, Class) {
  if (!['read', 'write'].includes(Class.effect))
    throw new TypeError(`The command ${id} needs \`static override effect = 'read' as const\`, or 'write'.`)
  const {aliases, summary, description, usage = usageOf(id, Class), section, examples} = Class
  const {guides, limitation, access, viaReason, isExtension, columns = {}, exits, sharedFlags, extensionFlags} = Class
  return {
    ...{id, aliases, summary, description, usage, section, examples, guides, limitation, access, viaReason},
    effect: Class.effect,
    ...(Object.keys(exits).length > 0 && {exits}),
    ...(isExtension && {isExtension}),
    ...(Class.supportsNagios && {supportsNagios: true}),
    args: mapValues(Class.args, ({description, required, multiple, secret, ...arg}, name) => ({
      ...{name, description: withDefault(description, arg.default), required, multiple, secret},
    })),
    // Options that every command takes are left out, unless the command itself lists them.
    flags: mapValues(
      {...Class.flags, ...sharedFlags, ...extensionFlags},
      ({char, helpValue, summary, hidden, type, ...flag}, name) => ({
        ...{name, char, helpValue, summary: withDefault(summary, flag.default), hidden, type},
        ...(extensionFlags && name in extensionFlags && {isExtension: true}),
      }),
    ),
    ...(Object.keys(columns).length > 0 && {columns: Object.keys(columns).sort()}),
  }
}

/** The usage line of a command that has none of its own, such as `purge_queue [--vhost <vhost>] <queue>`. */
function usageOf(id, {args, flags = {}}) {
  const options = Object.entries(flags).filter(([name, {hidden}]) => !hidden && !['timeout', 'watch'].includes(name))
  return [
    id.split(':').at(-1),
    ...options.map(([name, {helpValue}]) => `[--${name}${helpValue ? ` ${helpValue}` : ''}]`),
    ...Object.entries(args).map(([name, {multiple, required}]) => {
      const shown = multiple ? `<${name}> ...` : `<${name}>`
      return required ? shown : `[${shown}]`
    }),
  ].join(' ')
}

/** Adds a default to a description that does not name it. */
function withDefault(text, value) {
  const isNamed = !['string', 'number'].includes(typeof value) || value === '' || text.includes('(default')
  return isNamed ? text : `${text} (default: ${value})`
}

function mapValues(record, map) {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value, key)]))
}
