import {getItems} from '../../client/api/definitions.js'
import * as deletionMarks from '../../client/api/deletion_marks.js'
import {path} from '../../client/http/client.js'
import {isObject, type JsonObject, parseUserJson, stringify} from '../../lib/json.js'
import {replaceFile} from '../../output/files.js'
import {readTextFile} from '../../output/input.js'
import type {Broker} from './broker.js'
import {Failure, Refusal} from './failures.js'

/** Writes the definitions of the broker, or of one virtual host, to a file. */
export async function exportDefinitions(broker: Broker, words: readonly string[]): Promise<void> {
  const file = expectFile(words)
  const at = pathOf(broker)
  const definitions = await broker.send(at, (client) => client.get<JsonObject>(at))
  await replaceFile(broker.context.shutdown, file, await stringify(definitions)).catch(
    ({code}: NodeJS.ErrnoException) => {
      throw new Failure(`The file ${file} cannot be written (${code}).`)
    },
  )
  broker.say(`Exported definitions for ${broker.host} to "${file}"`)
}

/** Adds the definitions of a file to the broker, or to one virtual host. */
export async function importDefinitions(broker: Broker, words: readonly string[]): Promise<void> {
  const file = expectFile(words)
  const at = pathOf(broker)
  const definitions = await readDefinitions(file)
  const {vhost} = broker.settings
  const exchanges = isObject(definitions) ? getItems(definitions, 'exchanges') : []
  await broker.send(at, async (client) => {
    await deletionMarks.clearBeforeImport(client, vhost ? exchanges.map((each) => ({...each, vhost})) : exchanges)
    await client.post(at, definitions)
  })
  // The original has the host and the file in this order.
  broker.say(
    `Uploaded definitions from "${broker.host}" to ${file}. The import process may take some time. Consult server logs to track progress.`,
  )
}

function expectFile([file, ...more]: readonly string[]): string {
  if (file === undefined || more.length > 0) throw new Refusal('Exactly one argument required')
  return file
}

const pathOf = ({settings: {vhost}}: Broker) => (vhost ? path`/definitions/${vhost}` : '/definitions')

async function readDefinitions(file: string): Promise<unknown> {
  const text = await readTextFile(file).catch(({code}: NodeJS.ErrnoException) => {
    throw new Failure(`The file ${file} cannot be read (${code}).`)
  })
  try {
    return await parseUserJson(text)
  } catch {
    // The message of the parser may quote a password.
    throw new Failure(`The file ${file} is not valid JSON.`)
  }
}
