import type {Command} from '@oclif/core/command'

import {BrokerCommand} from './broker.js'

/** A command that acts on one node, and names it in its banner. */
export abstract class NodeCommand<T extends typeof Command> extends BrokerCommand<T> {
  protected override async prepare(): Promise<void> {
    await super.prepare()
    await this.selectNode()
  }
}
