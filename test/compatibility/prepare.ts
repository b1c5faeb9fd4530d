import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {onTestFinished} from 'vitest'
import {readCommands} from '../../scripts/manifest.ts'
import {ApiCommand} from '../../src/cli/base/api.ts'
import {path as encodePath} from '../../src/client/http/path.ts'
import {callApi} from '../helpers/broker/api.ts'
import type {Broker} from '../helpers/broker/index.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {root} from '../helpers/paths.ts'
import {type Case, type CaseContext, cases} from './cases.ts'
import {createScratchVhost, type Fixture} from './fixture.ts'

/** Every command that uses the management API, with those that only read first. */
export async function listApiCommands() {
  const commands = []
  for (const entry of Object.values(readCommands()).filter(({viaReason}) => !viaReason)) {
    const Class: typeof ApiCommand = (await import(join(root, 'src/commands', `${entry.id.replace(':', '/')}.ts`)))
      .default
    if (Class.prototype instanceof ApiCommand || entry.id in cases)
      commands.push({...entry, writes: Class.effect === 'write'})
  }
  return commands.sort((a, b) => Number(a.writes) - Number(b.writes))
}

export type Command = Awaited<ReturnType<typeof listApiCommands>>[number]

let scratchCount = 0

/** Creates a virtual host for one test, and deletes what the test may have created. */
export async function useScratchVhost(broker: Broker, vhost = `case${++scratchCount}`): Promise<string> {
  onTestFinished(async () => {
    await callApi(broker, 'DELETE', encodePath`/vhosts/${vhost}/deletion/protection`)
    for (const kind of ['vhosts', 'users'])
      for (const name of [vhost, `${vhost}-new`]) await callApi(broker, 'DELETE', encodePath`/${kind}/${name}`)
  })
  await callApi(broker, 'DELETE', encodePath`/vhosts/${vhost}`)
  await createScratchVhost(broker, vhost)
  return vhost
}

/**
 * Writes the file of a case and runs its set-up.
 *
 * @returns the command line, and a function that replaces the placeholders in a text
 */
export async function prepareCase(
  {directory}: Pick<Fixture, 'directory'>,
  {id, flags}: Command,
  testCase: Case,
  context: CaseContext,
) {
  const {broker, vhost} = context
  const values = {vhost, node: broker.node, port: broker.amqpPort, file: join(directory, 'definitions.json')}
  // After a slash, the name is part of a path or a URI.
  const fill = (text: string) =>
    text
      .replaceAll('/{vhost}', encodePath`/${vhost}`)
      .replace(/\{(vhost|node|port|file)\}/g, (_, name: keyof typeof values) => `${values[name]}`)
  const {args = '', file, setUp = []} = testCase
  if (file) writeFileSync(values.file, fill(JSON.stringify(file)))
  if (!Array.isArray(setUp)) await setUp(context)
  else
    for (const [method, path, body] of setUp)
      await sendRequest(broker, method, fill(path), body && JSON.parse(fill(JSON.stringify(body))))
  await testCase.always?.(context)
  const vhostArgs = flags.vhost && !testCase.isGlobal ? ['-p', vhost] : []
  return {argv: [...id.split(':'), ...vhostArgs, ...fill(args).split(' ').filter(Boolean)], fill}
}
