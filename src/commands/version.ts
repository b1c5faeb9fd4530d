import {ApiCommand} from '../cli/base/api.ts'
import * as overview from '../client/api/overview.ts'
import {termMap} from '../lib/erlang/term.ts'
import {ToolError, UsageError} from '../lib/errors.ts'

export default class Version extends ApiCommand<typeof Version> {
  static override summary = 'Print the rmqctl and RabbitMQ versions'
  static override aliases = ['diagnostics:version', 'plugins:version']
  static override section = 'Help'
  static override access = 'the management tag'
  static override defaultTimeout = 10
  static override effect = 'read' as const

  protected override async work() {
    const {rabbitmq_version: version, node} = await overview.get(this.client)
    await this.#printVersions({...this.#clientVersion, version}, node)
  }

  /** If the broker's version cannot be read, prints only that of rmqctl. In compatibility mode, the command fails. */
  override async catch(error: Error) {
    const isUsage = error instanceof UsageError || !(error instanceof ToolError)
    if (isUsage || !this.avoidsVia) return super.catch(error)
    this.io.warn(`Note: the version of the broker is unknown: ${error.message}`)
    await this.#printVersions(this.#clientVersion)
  }

  protected override get avoidsVia() {
    return !this.invocation.tool.isCompatibilityMode
  }

  protected override async route() {
    const route = await super.route()
    return this.avoidsVia ? 'http' : route
  }

  get #clientVersion(): {rmqctl?: string} {
    return this.avoidsVia ? {rmqctl: this.config.version} : {}
  }

  async #printVersions(versions: {rmqctl?: string; version?: string}, node?: string) {
    const {rmqctl, version} = versions
    if (this.printer.formatterName === 'csv') return this.printer.printRows([Object.entries(versions)])
    if (this.printer.isObjectFormat)
      return this.printer.printValue(termMap({...(node && {node}), result: 'ok', value: termMap({...versions})}))
    const lines = [rmqctl && `rmqctl ${rmqctl}`, rmqctl && version ? `RabbitMQ ${version}` : version]
    await this.printer.printValue(lines.filter(Boolean).join('\n'))
  }
}
