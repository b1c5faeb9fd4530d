import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.ts'
import {waitFor} from '../cli/base/wait.ts'
import {timeout} from '../cli/parser/flags.ts'
import * as startup from '../client/api/nodes/startup.ts'
import type {TargetNode} from '../config/resolve.ts'
import {ToolError, UsageError} from '../lib/errors.ts'
import {isRunning} from '../lib/processes.ts'
import {readTextFile} from '../output/input.ts'

export default class Wait extends ApiCommand<typeof Wait> {
  static override summary = 'Wait for a node to start, given its PID or PID file'
  static override description =
    'Wait until the management API responds and the node accepts clients. The timeout covers the whole boot. With --pid, fail as soon as that local process exits'
  static override usage = 'wait [<pidfile>] [--pid|-P <pid>]'
  static override aliases = ['diagnostics:wait']
  static override examples = ['<%= config.bin %> <%= command.id %> /var/lib/rabbitmq/mnesia/rabbit@mq1.pid']
  static override section = 'Nodes'
  static override guides = ['cli']
  static override limitation = 'without --via, it waits like await_startup, and ignores a missing PID file or process'
  static override access = 'the management tag; the monitoring tag where await_startup needs it'
  static override args = {pidfile: Args.string({description: "PID file of the node, on the node's machine"})}
  static override flags = {
    pid: Flags.integer({char: 'P', helpValue: '<pid>', summary: 'Process ID of the node'}),
    ...timeout,
  }
  static override defaultTimeout = 300
  static override effect = 'read' as const

  readonly #messages: string[] = []

  protected override validate() {
    const {pidfile} = this.args
    const {pid} = this.flags
    if (pid === undefined && pidfile === undefined) throw new UsageError('"No pid or pidfile specified"')
    if (pid !== undefined && pidfile !== undefined) throw new UsageError('"Cannot specify both pid and pidfile"')
  }

  protected override async prepare() {
    await this.via.prefer("cannot watch a process on the node's machine")
    await super.prepare()
  }

  /** Only prefers the node's URL. `work` checks that the node exists, because the broker may not respond yet. */
  protected override verifyNode({name}: TargetNode) {
    return this.connection.preferNode(name)
  }

  protected override async work() {
    const {pidfile} = this.args
    if (pidfile !== undefined) this.#report(`Waiting for pid file '${pidfile}' to appear`)
    const pid =
      pidfile === undefined ? await this.#awaitProcess(Number(this.flags.pid)) : await this.#awaitFile(pidfile)
    const node = await this.node.getName()
    if (pid === undefined) this.warn("the node's process was not found on this machine, so only its API was checked.")
    else this.#report(`Waiting for erlang distribution on node '${node}' while OS process '${pid}' is running`)
    this.#report(`Waiting for applications 'rabbit_and_plugins' to start on node '${node}'`)
    this.#report(`Applications 'rabbit_and_plugins' are running on node '${node}'`)
    if (this.printer.formatterName !== 'string')
      await this.printer.printRows(this.#messages.map((text) => [['message', text]]))
  }

  /** A PID that does not exist here at first is no error, because the node may be on another machine. */
  async #awaitProcess(pid: number): Promise<number | undefined> {
    const isLocal = isRunning(pid)
    await waitFor(this.io, () => {
      if (isLocal && !isRunning(pid)) throw ToolError.block('process_not_running', 'unavailable')
      return startup.findBlocker(this.client, this.flags.node)
    })
    return isLocal ? pid : undefined
  }

  /** The file is read last, because until the node has started it may hold the PID of a previous start. */
  async #awaitFile(path: string): Promise<number | undefined> {
    await waitFor(this.io, () => startup.findBlocker(this.client, this.flags.node))
    const text = await readTextFile(path).catch(() => '')
    if (text === '') return undefined
    const pid = Number.parseInt(text, 10)
    if (Number.isNaN(pid)) throw ToolError.block(`{:garbage_in_pid_file, ${JSON.stringify(path)}}`, 'unavailable')
    this.#report(`pid is ${pid}`)
    return isRunning(pid) ? pid : undefined
  }

  /** Reports a step of the wait. As in rabbitmqctl, --quiet suppresses it, but --silent does not. */
  #report(message: string): void {
    if (this.flags.quiet) return
    if (this.printer.formatterName === 'string') this.io.logVerbatim(message)
    else this.#messages.push(message)
  }
}
