import {CheckCommand} from '../../cli/base/check.ts'
import {createMetadataStoreResult} from '../../cli/views/checks.ts'
import * as health from '../../client/api/health.ts'
import type {CheckResult} from '../../output/check_result.ts'

export default class CheckIfMetadataStoreIsInitialized extends CheckCommand<typeof CheckIfMetadataStoreIsInitialized> {
  static override summary = "Fail if the node's metadata store is not ready yet"
  static override examples = ['<%= config.bin %> <%= command.id %> --silent']
  static override guides = ['monitoring', 'metadata-store']
  static override access = 'the management tag'

  protected override banner() {
    return `Checking if metadata store on node ${this.flags.node} has finished initializing ...`
  }

  protected override async probe(): Promise<CheckResult> {
    await this.node.assertServing('the state of the metadata store')
    const {passed} = await health.checkMetadataStore(this.client)
    return createMetadataStoreResult(`${this.flags.node}`, passed)
  }
}
