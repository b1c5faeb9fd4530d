import * as Args from '@oclif/core/args'
import {RemovalCommand} from '../cli/base/removal.js'
import {userErrorTexts} from '../cli/errors/error_texts.js'
import {hintAtMatch} from '../cli/errors/explain_error.js'
import {bulkFlags, ifExistsFlag} from '../cli/parser/flags.js'
import {userColumns} from '../cli/views/users.js'
import {findOrList} from '../client/api/lookup.js'
import * as session from '../client/api/session/index.js'
import * as users from '../client/api/users/index.js'
import {nodeSupports} from '../client/api/versions.js'
import {ignoreNotFound, UserNotFound} from '../client/broker_errors.js'
import type {HttpClient} from '../client/http/client.js'

export default class DeleteUser extends RemovalCommand<typeof DeleteUser, users.User> {
  static override summary = 'Delete a user'
  static override examples = ['<%= config.bin %> <%= command.id %> alice']
  static override section = 'Users'
  static override guides = ['access-control']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_users'
  static override args = {username: Args.string({required: true, description: 'User to delete'})}
  static override flags = {...ifExistsFlag, ...bulkFlags}
  static override errorTexts = userErrorTexts

  static override columns = userColumns
  static override defaultColumns = ['user', 'tags']
  static override wording = {one: 'user', many: 'users', verb: 'delete', done: 'deleted'}

  #caller = ''

  protected readonly targets = {
    list: async (fields: string[]) => {
      this.#caller = (await session.whoami(this.client)).name
      return users.list(this.client, fields)
    },
    listNamed: (fields: string[], names: readonly string[]) =>
      findOrList(
        names,
        (name) => ignoreNotFound(users.get(this.client, name)),
        () => users.list(this.client, fields),
      ),
    isProtected: ({name}: users.User) => name === this.#caller,
    remove: ({name}: users.User, client: HttpClient) => users.remove(client, name),
  }

  protected override banner() {
    return `Deleting user "${this.args.username}" ...`
  }

  /** As in rabbitmqctl, an unknown user is not an error from 3.12 on. */
  protected override async perform() {
    await this.node.prefetch()
    try {
      await users.remove(this.client, this.args.username)
    } catch (error) {
      if (this.flags['if-exists']) throw error
      const isIgnored = error instanceof UserNotFound && (await nodeSupports(this.client, 'cliIgnoresMissingUsers'))
      if (!isIgnored) throw error
      hintAtMatch(error, this)
    }
  }
}
