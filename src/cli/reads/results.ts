import type {ShownMessage} from '../../client/api/messages/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {ToolError} from '../../lib/errors.ts'
import {formatCount, formatQuantity} from '../../lib/numbers.ts'
import type {Queue} from '../../model/queue.ts'
import {CopyCheck} from '../../operations/messages/backup/result_checks.ts'
import {MessageGroups} from '../../operations/messages/summary.ts'
import type {Context} from '../../output/context.ts'
import type {MessageOutput} from '../views/message_output.ts'
import type {MessageQuery} from '../views/message_query.ts'
import {formatMessageSummary, type Scope} from '../views/message_summary.ts'
import {truncatePayload} from '../views/messages.ts'

/** A run of `get_messages`. */
export interface Read {
  client: HttpClient
  context: Context
  queue: Queue
  mode: 'look' | 'summary' | 'remove' | 'reject'
  /** The value of --count, if it is given. */
  count: number | undefined
  query: MessageQuery
  truncate: number | undefined
  isLossAllowed: boolean
  output: MessageOutput
}

/** Shows, saves or summarises those of the inspected messages that --where selects. */
export class Results {
  inspectedCount = 0
  matchCount = 0
  readonly #read: Read
  readonly #groups = new MessageGroups()
  /** The matches that wait for the end, because the output is one document. */
  readonly #pending: ShownMessage[][] = []
  readonly #copyCheck: CopyCheck

  constructor(read: Read) {
    this.#read = read
    this.#copyCheck = new CopyCheck(read.client, read.queue)
  }

  async add(inspected: readonly ShownMessage[]): Promise<void> {
    const {queue, mode, query, truncate, output} = this.#read
    const matches = inspected.filter((message) => query.includes(message))
    this.inspectedCount += inspected.length
    this.matchCount += matches.length
    if (mode === 'summary') return this.#groups.add(matches.map((message) => query.classify(message)))
    const shown = truncate === undefined ? matches : matches.map((each) => truncatePayload(each, truncate))
    if (!output.isChunked) this.#pending.push(shown)
    else if (shown.length > 0) await output.print(queue.name, shown)
    if (output.file) await this.#copyCheck.add(shown)
  }

  /** Prints what has waited for the end and, for a search, its scope. */
  async finish(scope: Scope): Promise<void> {
    const {context, mode, query, output} = this.#read
    const matchCount = query.isSearch ? this.matchCount : undefined
    if (mode === 'summary')
      await output.printer.printResult(formatMessageSummary(scope, this.#groups.list(), query.by, matchCount))
    else if (output.count === 0 && !(query.isSearch && output.format === 'text'))
      await output.print(scope.queue, this.#pending.flat())
    if (output.file) output.file.remainingCount = query.isSearch ? 0 : scope.ready - scope.inspected
    const typo = query.typos.describe('message')
    if (typo) context.io.warn(`Note: ${typo}.`)
    if (matchCount === undefined) return
    const start = scope.offset === undefined ? '' : `, from offset ${scope.offset}`
    context.io.alert(
      `Searched ${formatCount(scope.inspected)} of ${formatQuantity(scope.ready, 'message')} in '${scope.queue}'${start}: ${formatQuantity(matchCount, 'match', 'matches')}.`,
    )
  }

  /**
   * @param remedy how to search the messages that were not inspected, as a sentence
   * @throws ToolError (3) if a search without a match was incomplete, or the file is not an exact copy
   */
  async assertConclusive(missedCount: number, remedy: string): Promise<void> {
    const {query, output, isLossAllowed} = this.#read
    if (query.isSearch && this.matchCount === 0 && missedCount > 0)
      throw new ToolError(
        `no match, but ${formatQuantity(missedCount, 'message')} went unsearched. ${remedy}`,
        'partial',
      )
    if (output.file && !isLossAllowed) await this.#copyCheck.assertExact(output.file.path)
  }
}
