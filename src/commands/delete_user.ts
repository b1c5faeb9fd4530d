import * as Args from '@oclif/core/args'
import {RemovalCommand} from '../cli/base/removal.ts'
import {userErrorTexts} from '../cli/errors/error_texts.ts'
import {hintAtMatch} from '../cli/errors/explain_error.ts'
import {bulkFlags, ifExistsFlag} from '../cli/parser/flags.ts'
import {userColumns} from '../cli/views/users.ts'
import {findOrList} from '../client/api/lookup.ts'
import * as session from '../client/api/session/index.ts'
import * as users from '../client/api/users/index.ts'
import {nodeSupports} from '../client/api/versions.ts'
import {ignoreNotFound, UserNotFound} from '../client/broker_errors.ts'
import type {HttpClient} from '../client/http/client.ts'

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
