import {writeFileSync} from 'node:fs'
import {join} from 'node:path'

import {callApi} from '../../test/helpers/broker/api.ts'
import type {Broker} from '../../test/helpers/broker/index.ts'
import {timeCommands} from './hyperfine.ts'
import {buildEnv, buildRabbitmqctlArgv, formatAuthorization, program, undiciPath} from './subjects.ts'
import {formatRatio, formatTable} from './table.ts'

const changeCount = 1000
const concurrency = 8
/** There are many users, because a batch serializes the changes to one user's permissions. */
const users = Array.from({length: 50}, (_, i) => `bench_${i}`)
const pickUser = (i: number) => users[i % users.length] as string

/** Measures changes per second with a batch, one invocation per change, a bare undici loop, and rabbitmqctl. */
export async function measureChanges(broker: Broker, nodePath: string): Promise<string> {
  const env = buildEnv(broker.url, broker.directory)
  for (const user of users) await callApi(broker, 'PUT', `/users/${user}`, {password: 'hunter2', tags: ''})
  const buildArgs = (i: number) => ['set_permissions', pickUser(i), '.*', '.*', '.*']
  const batchFile = join(broker.directory, 'permissions.txt')
  const quotedLines = Array.from({length: changeCount}, (_, i) => buildArgs(i).map((arg) => `'${arg}'`))
  writeFileSync(batchFile, quotedLines.map((line) => `${line.join(' ')}\n`).join(''))
  const singleTimings = timeCommands(
    {rmqctl: [nodePath, program, ...buildArgs(0)], rabbitmqctl: buildRabbitmqctlArgv(broker, ...buildArgs(0))},
    {runs: 10, env},
  )
  const batch = [nodePath, program, 'batch', '--parallel', `${concurrency}`, batchFile]
  const batchTimings = timeCommands({bare: [nodePath, writeBareLoop(broker)], batch}, {runs: 10, env})
  const rabbitmqctlRate = 1 / singleTimings.rabbitmqctl.median
  const rates: Array<[name: string, perSecond: number]> = [
    [`undici loop, ${changeCount} changes`, changeCount / batchTimings.bare.median],
    [`rmqctl batch, ${changeCount} lines`, changeCount / batchTimings.batch.median],
    ['rmqctl, one process per change', 1 / singleTimings.rmqctl.median],
    ['rabbitmqctl, one process per change', rabbitmqctlRate],
  ]
  const rows = rates.map(([name, rate]) => [name, rate.toFixed(1), formatRatio(rate, rabbitmqctlRate)])
  return formatTable(['`set_permissions`', 'Changes per second', 'Ratio to rabbitmqctl'], rows)
}

/** Writes a program that sends the same requests as the batch, with the same concurrency. Returns its path. */
function writeBareLoop(broker: Broker): string {
  const file = join(broker.directory, 'bare_loop.cjs')
  writeFileSync(
    file,
    `const {Pool} = require(${JSON.stringify(undiciPath)})
const users = ${JSON.stringify(users)}
const headers = {authorization: '${formatAuthorization(broker)}', 'content-type': 'application/json'}
const body = JSON.stringify({configure: '.*', write: '.*', read: '.*'})
const pool = new Pool('${broker.url}', {connections: ${concurrency}})
const change = async (i) => {
  const path = '/api/permissions/%2F/' + users[i % users.length]
  const response = await pool.request({method: 'PUT', path, headers, body})
  await response.body.dump()
  if (response.statusCode >= 300) throw new Error('The broker returned ' + response.statusCode + '.')
}
const work = async (first) => {
  for (let i = first; i < ${changeCount}; i += ${concurrency}) await change(i)
}
Promise.all(Array.from({length: ${concurrency}}, (_, first) => work(first))).then(() => pool.close())
`,
  )
  return file
}
