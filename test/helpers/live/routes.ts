import {randomUUID} from 'node:crypto'
import {once} from 'node:events'
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {stringify} from 'smol-toml'
import {expect, onTestFinished} from 'vitest'
import {omitUndefined} from '../../../src/lib/json.ts'
import {callApi} from '../broker/api.ts'
import type {Broker} from '../broker/index.ts'
import {findMarkedProcesses} from '../broker/processes.ts'
import {scanOutcome, traceEnv} from '../secret_scan.ts'
import {Terminal} from '../terminal.ts'
import {asRmqctl, createToolLink, spawnRmqctl} from './tools.ts'

export const polling = {timeout: 60_000, interval: 100}

interface RunOptions {
  env?: Record<string, string>
  stdin?: string
  /** Whether it runs through a link named rabbitmqctl. */
  isLinked?: boolean
}

/** A user with an empty home directory and no URL, for one test. The test fails if a command leaves a process behind. */
export class Workstation {
  readonly home = mkdtempSync(join(tmpdir(), 'rmqctl-home-'))
  readonly configFile = join(this.home, 'config.toml')
  readonly #marker = randomUUID()
  readonly #broker: Broker
  readonly #env: NodeJS.ProcessEnv

  constructor(broker: Broker, env: Record<string, string> = {}) {
    this.#broker = broker
    this.#env = {
      HOME: this.home,
      RMQCTL_CONFIG: this.configFile,
      RMQCTL_URL: undefined,
      TEST_MARKER: this.#marker,
      ...env,
    }
    this.writeProfiles({})
    onTestFinished(async () => {
      await this.waitUntilNoProcessIsLeft().finally(() => {
        for (const pid of this.listProcesses()) process.kill(pid, 'SIGKILL')
        rmSync(this.home, {recursive: true})
      })
    })
  }

  writeProfiles = (profiles: object) => writeFileSync(this.configFile, stringify(profiles), {mode: 0o600})

  /** Returns the IDs of the running commands and of their descendants. */
  listProcesses = () => findMarkedProcesses('TEST_MARKER', this.#marker)

  waitUntilNoProcessIsLeft = () => expect.poll(this.listProcesses, {timeout: 10_000}).toEqual([])

  /** Starts rmqctl. `output` grows while it runs, and includes the HTTP trace. */
  start(args: string[], {env = {}, stdin = '', isLinked = false}: RunOptions = {}) {
    const link = isLinked ? createToolLink('rabbitmqctl') : asRmqctl.link
    const child = spawnRmqctl(this.#broker, args, {link, env: {...this.#env, ...traceEnv, ...env}})
    const output = {stdout: '', stderr: ''}
    child.stdout.setEncoding('utf8').on('data', (text) => (output.stdout += text))
    child.stderr.setEncoding('utf8').on('data', (text) => (output.stderr += text))
    child.stdin.on('error', () => {}).end(stdin)
    const outcome = once(child, 'close').then(([exitCode]) => scanOutcome({...output, exitCode}, args, env))
    return {child, output, outcome}
  }

  run = (args: string[], options?: RunOptions) => this.start(args, options).outcome

  /** Runs rmqctl in a terminal, which then shows `code` and the exit code. */
  async openTerminal(args: string[], env: Record<string, string> = {}): Promise<Terminal> {
    // The shell outlives rmqctl and Ctrl-C, so it does not get the marker.
    const {TEST_MARKER, ...variables} = omitUndefined({...this.#env, ...env}) as Record<string, string>
    const script = `trap : INT; TEST_MARKER=${TEST_MARKER} "$@"; echo "code $?"; read line`
    const command = ['sh', '-c', script, 'sh', process.execPath, asRmqctl.link, ...args]
    const terminal = await Terminal.open(command, {env: variables, columns: 200})
    onTestFinished(async () => void (await terminal.close()))
    return terminal
  }

  /** Provisions a virtual host as a script would, and checks the result directly on the broker. */
  async runMainJob(args: string[], options: RunOptions = {}): Promise<void> {
    const broker = this.#broker
    const name = `route-${randomUUID()}`
    const succeed = async (...command: string[]) => {
      const outcome = await this.run([...args, ...command], options)
      expect(outcome, command[0]).toMatchObject({exitCode: 0, ...(options.isLinked && {stderr: ''})})
      return outcome.stdout
    }
    await succeed('add_vhost', name)
    await succeed('add_user', name, 'hunter2')
    await succeed('set_permissions', '-p', name, name, '^a', '^b', '^c')
    await succeed('set_policy', '-p', name, 'a/b', '^jobs$', '{"max-length": 7}')
    await callApi(broker, 'PUT', `/permissions/${name}/${broker.username}`, {configure: '.*', write: '.*', read: '.*'})
    await callApi(broker, 'PUT', `/queues/${name}/jobs`, {durable: true})
    expect(await succeed('list_queues', '-s', '-p', name, 'name', 'messages')).toBe('jobs\t0\n')
    expect(await succeed('cluster_status')).toContain(broker.node)
    expect((await callApi(broker, 'GET', `/permissions/${name}/${name}`)).body).toMatchObject({write: '^b'})
    expect((await callApi(broker, 'GET', `/policies/${name}/a%2Fb`)).body.definition).toEqual({'max-length': 7})
    await callApi(broker, 'DELETE', `/vhosts/${name}`)
  }

  /** Starts `top`, calls `disturb`, and checks that `top` then shows a new queue and quits normally. */
  async expectTopToSurvive(args: string[], disturb: () => unknown): Promise<void> {
    const vhost = `top-${randomUUID()}`
    await callApi(this.#broker, 'PUT', `/vhosts/${vhost}`, {})
    const terminal = await this.openTerminal([...args, 'top', '-p', vhost])
    await terminal.waitFor(/0 queues/)
    await disturb()
    await callApi(this.#broker, 'PUT', `/queues/${vhost}/declared-later`, {durable: true})
    await terminal.waitFor(/declared-later/)
    await terminal.type('q')
    await terminal.waitFor(/code 0/)
  }
}
