import type {Command} from '@oclif/core/command'
import * as plugins from '../../client/api/nodes/plugins.ts'
import {resolveViaSettings} from '../../config/via.ts'
import {ToolError} from '../../lib/errors.ts'
import {formatUnchangedPlugins, type PluginAction, toUnchangedPluginTerms} from '../views/plugins.ts'
import {ApiCommand, type ApiFlags} from './api.ts'

/**
 * A command that changes the enabled plugins, which only the node's CLI tool can do. Without --via, it still succeeds if the
 * API shows that there is nothing to change, because many scripts begin by enabling the management plugin.
 */
export abstract class PluginsCommand<T extends typeof Command> extends ApiCommand<T> {
  static override effect = 'write' as const
  static override section = 'Plugin Management'
  static override guides = ['plugins']
  static override viaReason = "the enabled plugins are listed in a file on the node's machine"
  static override limitation = 'requires --via, unless the API shows that there is nothing to change'
  static override access = 'the monitoring tag, without --via'
  static override singleClusterReason = "it runs the node's CLI tool"
  static override actsOnNode = true

  declare protected flags: ApiFlags<T> & {node: string; offline?: boolean}
  protected abstract readonly action: PluginAction
  #active: plugins.Plugin[] = []

  protected get names(): string[] {
    return (this.args as {plugin?: string[]}).plugin ?? []
  }

  /** Whether the plugins are already as the command asks. @param active the plugins that are enabled or running on the node */
  protected abstract isSatisfiedBy(active: readonly plugins.Plugin[]): boolean

  protected override async route() {
    this.validate()
    // The tool needs neither a URL nor credentials.
    if (await resolveViaSettings(this.flags, this.context, 'explicit')) return 'via'
    const route = await super.route()
    return this.connection.settings.kubernetes ? 'via' : route
  }

  /** @throws ToolError (69) that asks for --via if a plugin would have to change, or if the API cannot tell */
  protected override async prepare(): Promise<void> {
    const {viaReason} = PluginsCommand
    // The API does not list the plugins that --all would enable, and disabling all is always a change.
    if (this.names.length === 0) throw await this.via.createRequiredError(viaReason)
    try {
      await super.prepare()
      this.#active = await plugins.listCurrent(this.client, this.flags.node)
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      throw await this.via.createRequiredError(viaReason, [
        `The enabled plugins could not be checked: ${error.summary}.`,
      ])
    }
    if (!this.isSatisfiedBy(this.#active)) throw await this.via.createRequiredError(viaReason)
  }

  protected override banner(): string {
    const verb = this.action === 'disable' ? 'Disabling' : 'Enabling'
    return [`${verb} plugins on node ${this.flags.node}:`, ...this.names].join('\n')
  }

  protected override async work(): Promise<void> {
    const {node, formatter, offline} = this.flags
    const configured = this.#active.filter(plugins.isPlugin).map(({name}) => name)
    const result = {action: this.action, configured, node, isOffline: offline === true}
    if (formatter !== undefined) return this.printer.printValue(toUnchangedPluginTerms(result))
    for (const line of formatUnchangedPlugins(result)) this.io.logVerbatim(line)
  }
}
