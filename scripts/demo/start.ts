import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {mkdirSync, openSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {callApi} from '../../test/helpers/broker/api.ts'
import type {BrokerInfo} from '../../test/helpers/broker/index.ts'
import {locateInstallationOrExit} from '../../test/helpers/broker/locate.ts'
import {createdResources, demoCommands} from './commands.ts'
import {failureScenarios, raiseMemoryAlarm, setUpFailureScenarios} from './failure_scenarios.ts'
import {daemonScript, findDaemonPid, findRunningBroker, removeStateFiles, root, stateFiles, waitUntil} from './state.ts'

/** Starts the broker in a detached process, which outlives this one. */
function startDaemon() {
  // The daemon would call this too, but the user could not see what it installs.
  locateInstallationOrExit()
  removeStateFiles()
  console.error('Starting the demo broker …')
  mkdirSync(stateFiles.directory, {recursive: true, mode: 0o700})
  writeFileSync(stateFiles.config, '', {mode: 0o600})
  const log = openSync(stateFiles.log, 'a')
  const child = spawn(process.execPath, [daemonScript], {
    cwd: root,
    detached: true,
    stdio: ['ignore', log, log],
  })
  writeFileSync(stateFiles.pid, String(child.pid))
  child.unref()
}

async function ensureDemoBroker(): Promise<BrokerInfo> {
  if (findDaemonPid() === undefined) startDaemon()
  await waitUntil(() => findRunningBroker() !== undefined || findDaemonPid() === undefined, 180_000)
  const broker = findRunningBroker()
  if (broker) return broker
  throw new Error(`The demo broker did not start:\n${readFileSync(stateFiles.log, 'utf8').trimEnd()}`)
}

/** Returns the user's environment without the variables that could point rmqctl to another broker. */
function buildEnv(broker: BrokerInfo) {
  const inheritedEnv = Object.entries(process.env).filter(([name]) => !/^(RMQCTL|RABBITMQ)_/.test(name))
  return {
    ...Object.fromEntries(inheritedEnv),
    RMQCTL_URL: broker.url,
    RMQCTL_USERNAME: broker.username,
    RMQCTL_PASSWORD: broker.password,
    RMQCTL_CONFIG: stateFiles.config,
  }
}

async function runRmqctl(broker: BrokerInfo, args: string[]): Promise<number> {
  const child = spawn(process.execPath, [join(root, 'bin/run.cjs'), ...args], {
    stdio: 'inherit',
    env: buildEnv(broker),
  })
  const [exitCode] = await once(child, 'exit')
  return exitCode ?? 1
}

const shellQuote = (arg: string) => (/^[\w.,:/@=-]+$/.test(arg) ? arg : `'${arg}'`)

/** Deletes and reports the resources left over from an earlier demo. */
async function removeLeftovers(broker: BrokerInfo) {
  for (const [name, path] of Object.entries(createdResources)) {
    const {status} = await callApi(broker, 'GET', path)
    if (status === 404) continue
    console.log(`Deleting the existing ${name}, which the demo recreates.`)
    await callApi(broker, 'DELETE', path)
  }
}

/** @returns the exit code of the first command that failed, or 0 */
async function runDemo(broker: BrokerInfo) {
  await removeLeftovers(broker)
  let firstFailureCode = 0
  for (const args of demoCommands) {
    console.log(`\n$ rmqctl ${args.map(shellQuote).join(' ')}`)
    const exitCode = await runRmqctl(broker, args)
    firstFailureCode ||= exitCode
  }
  console.log(`
RabbitMQ ${broker.version} is still running as ${broker.node}:
  ${broker.url} (user ${broker.username}, password ${broker.password}), ${broker.amqpUrl}
Next steps:
  npm start -- list_queues -p demo name messages     run one command (npm --silent start hides npm's output)
  npm run demo:failures                              simulate failures to diagnose with npm start -- doctor
  npm stop                                           stop the broker and remove its data
To run rmqctl directly, install it with "npm install -g ." (without root, add "--prefix ~/.local")
and save this broker as a profile:
  rmqctl config add demo url=${broker.url} username=${broker.username} password=${broker.password}
  rmqctl --profile demo list_queues -p demo name messages`)
  return firstFailureCode
}

/**
 * Runs the failure scenarios on the demo broker until Ctrl+C.
 *
 * @param hasAlarm whether to raise a memory alarm as well
 */
export async function simulateFailures(hasAlarm: boolean) {
  const broker = await ensureDemoBroker()
  const cleanups = [await setUpFailureScenarios(broker, 'night')]
  if (hasAlarm) cleanups.unshift(await raiseMemoryAlarm(broker))
  console.log(`Started ${failureScenarios.length + cleanups.length - 1} failure scenarios. Wait a minute, then run this in another terminal:
  npm start -- doctor
Press Ctrl-C to stop them and clean up.`)
  const shutDown = async () => {
    for (const cleanup of cleanups) await cleanup()
    process.exit()
  }
  for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM'] as const) process.once(signal, shutDown)
}

/** @returns the exit code */
export async function start(args: string[]) {
  const broker = await ensureDemoBroker()
  return args.length > 0 ? runRmqctl(broker, args) : runDemo(broker)
}
