import type {Command} from '@oclif/core/command'
import type {Config} from '@oclif/core/config'
import {Help} from '@oclif/core/help'
import type {Topic} from '@oclif/core/interfaces'
import {createContext} from '../../output/context.ts'
import {lookUpCommand, readManifest} from '../parser/manifest.ts'
import {identifyTool} from '../parser/tools.ts'
import {rmqctlPages} from './rmqctl_pages.ts'

/**
 * The `helpClass` of package.json: rmqctl's pages for the built-in commands, and oclif's for those of plugins.
 *
 * @see https://oclif.io/docs/help_classes
 */
export default class RmqctlHelp extends Help {
  readonly #io = createContext().io
  readonly #tool = identifyTool('rmqctl')
  readonly #manifest = readManifest(this.config as Config, this.#tool)

  override async showCommandHelp(loadable: Command.Loadable) {
    const {command, rest} = lookUpCommand(this.#manifest, this.#tool, loadable.id.split(':'))
    if (!command || rest.length > 0) return super.showCommandHelp(loadable)
    this.#io.print(`${rmqctlPages.formatCommand(this.#tool, command, this.#io.stdout)}\n`)
  }

  protected override async showRootHelp() {
    this.#printIndex('')
  }

  protected override async showTopicHelp(topic: Topic) {
    if (this.#tool.subtopics.includes(topic.name)) this.#printIndex(topic.name)
    else await super.showTopicHelp(topic)
  }

  #printIndex(topic: string) {
    const page = rmqctlPages.formatIndex({manifest: this.#manifest, tool: this.#tool, topic}, this.#io.stdout)
    this.#io.print(`${page}\n`)
  }
}
