import {extensionColumnArgs, ListCommand} from '../cli/base/list.ts'
import {type MaybeAtomless, markAtomless} from '../cli/views/atoms.ts'
import {stringifiedColumn} from '../cli/views/stringified.ts'
import * as parameters from '../client/api/parameters.ts'
import {column, fromAtoms} from '../output/columns.ts'

type Parameter = MaybeAtomless<parameters.GlobalParameter>

export default class ListGlobalParameters extends ListCommand<typeof ListGlobalParameters, Parameter> {
  static override summary = 'List global runtime parameters'
  static override aliases = ['diagnostics:list_global_parameters']
  static override usage = 'list_global_parameters [--no-table-headers]'
  static override examples = ['<%= config.bin %> <%= command.id %> --json']
  static override section = 'Parameters'
  static override guides = ['parameters']
  static override access =
    'the policymaker tag; from 4.3.8 and 4.4.1 on the administrator tag to see mqtt_default_vhosts and mqtt_port_to_vhost_mapping'
  static override args = extensionColumnArgs
  static override columns = {
    name: column<Parameter>(['name'], ({name, isAtomless}) => (isAtomless ? name : fromAtoms(name))),
    value: stringifiedColumn('value'),
  }

  protected readonly listing = {subject: 'global runtime parameters'}

  protected override async items() {
    return markAtomless(this.client, this.printer, await parameters.listGlobal(this.client))
  }
}
