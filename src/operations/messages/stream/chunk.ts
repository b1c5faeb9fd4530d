import type {StreamMessage} from '../../../client/api/messages/index.ts'
import * as shovels from '../../../client/api/shovels.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {clock} from '../../../lib/clock.ts'
import {ignoreError, ToolError} from '../../../lib/errors.ts'
import type {Shutdown} from '../../../output/signals.ts'
import type {ResourceRef} from '../../state/counts.ts'
import {type Position, StreamCopy} from './copy.ts'

export interface StreamSource {
  client: HttpClient
  shutdown: Shutdown
  stream: ResourceRef
}

export interface ChunkRequest {
  position: Position
  count: number
  /** An offset that the stream is known to reach. Until it has arrived, silence is not the end of the stream. */
  end?: number | undefined
  /** How long to collect after the first message. */
  maxMs?: number
}

export interface Chunk {
  /** In the order of their offsets. */
  messages: StreamMessage[]
  /** Whether the stream had no further message. */
  isLast: boolean
}

/** The API has no current length of a stream, so it ends where a running shovel has been silent for this long. */
const silenceMs = 500
/** The same, if nothing shows that the shovel has started. */
const unobservedSilenceMs = 3000
const stallTimeoutMs = 15_000

/**
 * Reads up to `count` consecutive messages of a stream through a `StreamCopy`, which an early exit deletes too.
 *
 * @throws ToolError (69) if the shovel fails or stalls, or a policy drops its copies
 */
export async function readChunk(source: StreamSource, request: ChunkRequest): Promise<Chunk> {
  const copy = new StreamCopy(source.client, source.stream)
  const starting = copy.start(request.position, request.count)
  let closing: Promise<void> | undefined
  const close = (isWaiting = false) => (closing ??= Promise.allSettled([starting]).then(() => copy.close(isWaiting)))
  let isTerminating = false
  const removeHook = source.shutdown.addHook(() => {
    isTerminating = true
    return close()
  })
  const collecting = starting.then(() => collect(source, copy, request))
  await Promise.allSettled([
    collecting.then(
      (chunk) => close(chunk?.isLast),
      () => close(),
    ),
  ])
  // The process ends after the hook, so no other copy may start.
  if (isTerminating) await new Promise(() => {})
  removeHook()
  const chunk = await collecting
  await closing
  if (chunk) return {...chunk, messages: chunk.messages.sort((a, b) => a.offset - b.offset)}
  if (request.count > 1) return readChunk(source, {...request, count: Math.ceil(request.count / 4)})
  throw new ToolError(
    `a policy drops the copies of the messages of '${source.stream.name}': exempt the queues rmqctl-read-* from its limits.`,
    'unavailable',
  )
}

/** @returns `undefined` if the shovel has copied messages that have not arrived */
async function collect(source: StreamSource, copy: StreamCopy, request: ChunkRequest): Promise<Chunk | undefined> {
  const {count, end = -1, maxMs = Number.POSITIVE_INFINITY} = request
  const received: StreamMessage[] = []
  const watch = new ShovelWatch(source, copy.name)
  let stopAt = Number.POSITIVE_INFINITY
  let newest = -1
  while (received.length < count && clock.now() < stopAt) {
    const fetched = await copy.fetch()
    received.push(...fetched)
    if (fetched.length > 0) {
      newest = Math.max(newest, ...fetched.map(({offset}) => offset))
      stopAt = Math.min(stopAt, clock.now() + maxMs)
      watch.recordArrival()
    } else if (watch.hasEnded) return undefined
    else if (watch.isSilent && newest >= end) return {messages: received, isLast: true}
    else await watch.observe()
  }
  return {messages: received, isLast: false}
}

/** Finds out why no copies arrive. What it has observed holds only if the next fetch is empty too. */
class ShovelWatch {
  hasEnded = false
  isSilent = false
  #arrivedAt = clock.now()
  #runningSince: number | undefined
  readonly source: StreamSource
  readonly name: string

  constructor(source: StreamSource, name: string) {
    this.source = source
    this.name = name
  }

  recordArrival(): void {
    this.#arrivedAt = clock.now()
    this.#runningSince = this.#arrivedAt
    this.isSilent = false
  }

  /** @throws ToolError (69) if the shovel has failed or stalled */
  async observe(): Promise<void> {
    const {client, stream} = this.source
    const waitedMs = clock.now() - this.#arrivedAt
    await clock.sleep(Math.min(10 + waitedMs / 2, 100))
    if (waitedMs < silenceMs / 2) return
    const [isDefined, listed] = await Promise.all([
      shovels.isDefined(client, stream.vhost, this.name),
      shovels.list(client, stream.vhost).catch(ignoreError(ToolError)),
    ])
    const status = listed?.statuses.find(({name}) => name === this.name)
    this.hasEnded = !isDefined
    if (isDefined && (status?.state === 'terminated' || waitedMs > stallTimeoutMs))
      throw new ToolError(describeFailure(stream.name, status), 'unavailable')
    const isRunning = listed ? status?.state === 'running' && !status.pending : true
    const minMs = listed || this.#runningSince === this.#arrivedAt ? silenceMs : unobservedSilenceMs
    this.#runningSince = isRunning ? (this.#runningSince ?? clock.now()) : undefined
    this.isSilent = isDefined && clock.now() - (this.#runningSince ?? clock.now()) >= minMs
  }
}

function describeFailure(stream: string, status: shovels.Shovel | undefined): string {
  const reason = status?.reason ?? `its state is ${status?.state ?? 'unknown'}`
  return `the temporary shovel${status ? ` on ${status.node}` : ''} has stopped copying the messages of '${stream}': ${reason}. Check that its node has a running replica of the stream, and see the log of the broker.`
}
