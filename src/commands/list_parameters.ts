import {extensionColumnArgs, ListCommand} from '../cli/base/list.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import {stringifiedColumn} from '../cli/views/stringified.ts'
import * as parameters from '../client/api/parameters.ts'
import {fields} from '../output/columns.ts'

export default class ListParameters extends ListCommand<typeof ListParameters, parameters.Parameter> {
  static override summary = 'List the runtime parameters of a virtual host'
  static override aliases = ['diagnostics:list_parameters']
  static override usage = 'list_parameters [--vhost <vhost>] [--no-table-headers]'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders']
  static override section = 'Parameters'
  static override guides = ['parameters']
  static override access = 'the policymaker tag and access to the virtual host'
  static override args = extensionColumnArgs
  static override flags = {...vhost, ...timeout}
  static override columns = {...fields<parameters.Parameter>()('component', 'name'), value: stringifiedColumn('value')}
  static override key = ['component', 'name']

  protected get listing() {
    return {subject: 'runtime parameters', vhost: `"${this.flags.vhost}"`}
  }

  protected override items(_fields: string[], vhost: string | undefined) {
    return vhost === undefined ? parameters.list(this.client) : parameters.listInVhost(this.client, vhost)
  }
}
