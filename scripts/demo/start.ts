import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {mkdirSync, openSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {api} from '../../test/helpers/broker/api.js'
import type {BrokerInfo} from '../../test/helpers/broker/index.js'
import {locateOrExit} from '../../test/helpers/broker/locate.js'
import {leftBehind, shown} from './shown.js'
import {files, forget, keeper, keeperPid, root, runningBroker, until} from './state.js'
import {makeTroubles, raiseAlarm, troubles} from './troubles.js'

/** Starts the broker in a process of its own, which outlives this one. */
function startKeeper() {
  // The keeper would call this too, but the user could not see what it installs.
  locateOrExit()
  forget()
  console.error('Starting a throwaway broker …')
  mkdirSync(files.folder, {recursive: true, mode: 0o700})
  writeFileSync(files.config, '', {mode: 0o600})
  const log = openSync(files.log, 'a')
  const child = spawn(process.execPath, ['--import', 'tsx', keeper], {
    cwd: root,
    detached: true,
    stdio: ['ignore', log, log],
  })
  writeFileSync(files.pid, String(child.pid))
  child.unref()
}

async function demoBroker(): Promise<BrokerInfo> {
  if (keeperPid() === undefined) startKeeper()
  await until(() => runningBroker() !== undefined || keeperPid() === undefined, 180_000)
  const broker = runningBroker()
  if (broker) return broker
  throw new Error(`The demo broker did not start:\n${readFileSync(files.log, 'utf8').trimEnd()}`)
}

/** The user's environment, without settings that could lead rmqctl to another broker. */
function environment(broker: BrokerInfo) {
  const own = Object.entries(process.env).filter(([name]) => !/^(RMQCTL|RABBITMQ)_/.test(name))
  return {
    ...Object.fromEntries(own),
    RMQCTL_URL: broker.url,
    RMQCTL_USERNAME: broker.username,
    RMQCTL_PASSWORD: broker.password,
    RMQCTL_CONFIG: files.config,
  }
}

async function rmqctl(broker: BrokerInfo, words: string[]): Promise<number> {
  const child = spawn(process.execPath, [join(root, 'bin/run.cjs'), ...words], {
    stdio: 'inherit',
    env: environment(broker),
  })
  const [exitCode] = await once(child, 'exit')
  return exitCode ?? 1
}

const quoted = (word: string) => (/^[\w.,:/@=-]+$/.test(word) ? word : `'${word}'`)

/** Deletes what an earlier demonstration has left behind, and says so. */
async function removeLeftBehind(broker: BrokerInfo) {
  for (const [name, path] of Object.entries(leftBehind)) {
    const {status} = await api(broker, 'GET', path)
    if (status === 404) continue
    console.log(`The ${name} exists already. It is deleted and created anew.`)
    await api(broker, 'DELETE', path)
  }
}

/** @returns the exit code of the first command that failed, else 0 */
async function show(broker: BrokerInfo) {
  await removeLeftBehind(broker)
  let outcome = 0
  for (const words of shown) {
    console.log(`\n$ rmqctl ${words.map(quoted).join(' ')}`)
    const exitCode = await rmqctl(broker, words)
    outcome ||= exitCode
  }
  console.log(`
RabbitMQ ${broker.release} keeps running as ${broker.node}:
  ${broker.url} (user ${broker.username}, password ${broker.password}), ${broker.amqpUrl}
Next:
  npm start -- list_queues -p demo name messages     run one command (npm --silent start hides npm's own lines)
  npm run troubles                                   make a dozen things go wrong, for npm start -- doctor
  npm stop                                           stop the broker and remove its data
To type commands as above, install rmqctl with npm install -g . and make a profile for this broker:
  rmqctl config add demo url=${broker.url} username=${broker.username} password=${broker.password}
  rmqctl --profile demo list_queues -p demo name messages`)
  return outcome
}

/** Makes trouble on the demo broker until Ctrl+C. @param hasAlarm whether the broker also runs out of memory */
export async function trouble(hasAlarm: boolean) {
  const broker = await demoBroker()
  const ends = [await makeTroubles(broker, 'night')]
  if (hasAlarm) ends.unshift(await raiseAlarm(broker))
  console.log(`Made ${troubles.length + ends.length - 1} troubles. After a minute, run this in another terminal:
  npm start -- doctor
Ctrl+C ends them.`)
  const end = async () => {
    for (const each of ends) await each()
    process.exit()
  }
  for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM'] as const) process.once(signal, end)
}

/** @returns the exit code */
export async function start(words: string[]) {
  const broker = await demoBroker()
  return words.length > 0 ? rmqctl(broker, words) : show(broker)
}
