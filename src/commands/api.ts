import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.ts'
import {parseApiPath} from '../cli/flags/api_path.ts'
import {readJsonText} from '../cli/flags/json_file.ts'
import {lastValue} from '../cli/parser/invocation.ts'
import type {Options} from '../cli/parser/tokenize.ts'
import {UsageError} from '../lib/errors.ts'
import {redactSecrets} from '../lib/redact.ts'
import {pluralize} from '../lib/text.ts'

export default class Api extends ApiCommand<typeof Api> {
  static override isExtension = true
  static override summary = 'Send a request to the management API, and print the response body'
  static override description =
    'Send one request with the connection settings of the profile, and print the response body unchanged, including any secrets. Redirects are not followed, and a write whose response is lost is not repeated'
  static override examples = [
    "<%= config.bin %> <%= command.id %> 'queues/%2F?columns=name,messages'",
    '<%= config.bin %> <%= command.id %> vhosts/orders --method PUT --input vhost.json',
  ]
  static override section = 'Operations'
  static override guides = ['http-api-reference']
  static override access = 'the tag and permissions of the endpoint'
  static override singleClusterReason = 'it prints one response body unchanged'
  static override args = {
    path: Args.string({required: true, description: 'Path below /api, with percent-encoded names and any query'}),
  }
  static override flags = {
    method: Flags.custom<'GET' | 'PUT' | 'POST' | 'DELETE'>()({
      parse: async (text) => text.toUpperCase() as 'GET',
      char: 'X',
      helpValue: '<method>',
      summary: 'HTTP method: GET (default), PUT, POST or DELETE',
    }),
    input: Flags.string({helpValue: '<file>', summary: 'File with the JSON request body, or - for standard input'}),
  }
  static override effect = 'write' as const
  static readsOnly = (options: Options) => (lastValue(options, 'method') ?? 'GET').toUpperCase() === 'GET'

  #path = ''
  #json: string | undefined

  protected override validate() {
    const {method = 'GET', input, vhost, formatter} = this.flags
    if (!/^(GET|PUT|POST|DELETE)$/.test(method)) throw new UsageError('--method must be GET, PUT, POST or DELETE')
    if (vhost !== undefined) throw new UsageError('--vhost does not apply: put the virtual host in the path')
    if (formatter !== undefined) throw new UsageError('--formatter does not apply: the response is printed unchanged')
    if (input !== undefined && method === 'GET') throw new UsageError('--input requires --method PUT, POST or DELETE')
    if (input === '') throw new UsageError('--input requires a file name, or - for standard input')
    if (input === '-' && this.scope.parent) throw new UsageError('batch commands cannot read standard input')
    this.#path = parseApiPath(this.args.path)
  }

  protected override async prepare() {
    if (this.flags.input !== undefined) this.#json = await readJsonText(this.io, this.flags.input)
    await super.prepare()
  }

  protected override async preview() {
    if ((this.flags.method ?? 'GET') !== 'GET') await super.preview()
    const body = this.#json === undefined ? '' : ` with a body of ${pluralize(Buffer.byteLength(this.#json), 'byte')}`
    this.io.log(`Would send ${this.flags.method ?? 'GET'} ${this.client.url}/api${redactSecrets(this.#path)}${body}.`)
  }

  protected override work() {
    return this.client.sendRaw(this.flags.method ?? 'GET', this.#path, this.#json, (bytes) => {
      this.io.printBytes(bytes)
      if (this.io.stdout.isTTY && bytes.length > 0 && bytes.at(-1) !== 10) this.io.print('\n')
    })
  }
}
