import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import {statisticsDelayMs} from '../../src/client/data_sources.ts'
import {callApi} from '../../test/helpers/broker/api.ts'
import type {Broker} from '../../test/helpers/broker/index.ts'
import {findRabbitmqadminV2} from '../../test/helpers/rabbitmqadmin_v2.ts'
import {largeBrokerDescription, populateLargeBroker} from './large_broker.ts'
import {SlowLink} from './slow_link.ts'
import {buildEnv, buildRabbitmqctlArgv, builds, formatAuthorization} from './subjects.ts'
import {formatMegabytes, formatTable} from './table.ts'

interface Job {
  rmqctl: string
  /** Whether rabbitmqctl accepts the same command line. */
  isNative?: true
  /** The closest command of rabbitmqadmin v2. */
  rabbitmqadmin?: string
  /** The one request that curl sends for it: a method, a path and a body. */
  request?: [method: string, path: string, body?: object]
  /** The request that precedes each run. */
  reset?: [method: string, path: string, body?: object]
  timeoutSeconds?: number
}

const totals = 'columns=vhost,name,messages&disable_stats=true&enable_queue_totals=true'
const fullAccess = {configure: '.*', write: '.*', read: '.*'}

const jobs: Job[] = [
  {
    rmqctl: 'list_queues -p small',
    isNative: true,
    rabbitmqadmin: '-V small queues list',
    request: ['GET', `/queues/small?${totals}`],
  },
  {rmqctl: 'list_queues --all-vhosts', request: ['GET', `/queues?${totals}`]},
  {
    rmqctl: 'list_connections -p small',
    rabbitmqadmin: 'connections list',
    request: ['GET', '/vhosts/small/connections'],
  },
  {rmqctl: 'status', isNative: true, rabbitmqadmin: 'show overview', request: ['GET', '/overview']},
  {rmqctl: 'cluster_status', isNative: true, rabbitmqadmin: 'nodes list', request: ['GET', '/nodes']},
  {
    rmqctl: 'diagnostics check_running',
    isNative: true,
    rabbitmqadmin: 'health_check protocol_listener --protocol amqp',
    request: ['GET', '/health/checks/protocol-listener/amqp'],
  },
  {
    rmqctl: 'add_vhost new',
    isNative: true,
    rabbitmqadmin: 'vhosts declare --name new',
    request: ['PUT', '/vhosts/new', {}],
    reset: ['DELETE', '/vhosts/new'],
  },
  {
    rmqctl: 'set_permissions -p small app-0 .* .* .*',
    isNative: true,
    rabbitmqadmin: '-V small permissions declare --user app-0 --configure .* --write .* --read .*',
    request: ['PUT', '/permissions/small/app-0', fullAccess],
  },
  {
    rmqctl: 'check_queue -p large work.9 messages=0',
    rabbitmqadmin: '-V large queues show --name work.9',
    request: ['GET', `/queues/large/work.9?${totals}`],
  },
  {
    rmqctl: 'declare_queue -p large new',
    rabbitmqadmin: '-V large queues declare --name new --type classic',
    request: ['PUT', '/queues/large/new', {durable: true}],
    reset: ['DELETE', '/queues/large/new'],
  },
  {
    rmqctl: 'delete_queue -p large new',
    isNative: true,
    rabbitmqadmin: '-V large queues delete --name new',
    request: ['DELETE', '/queues/large/new'],
    reset: ['PUT', '/queues/large/new', {durable: true}],
  },
  {
    rmqctl: 'export_definitions -p small -',
    rabbitmqadmin: '-V small definitions export_from_vhost --stdout',
    request: ['GET', '/definitions/small'],
  },
  {rmqctl: 'dump -p small'},
  {rmqctl: 'diff -p large FILE'},
  {rmqctl: 'apply -p large FILE', reset: ['DELETE', '/queues/large/news']},
  {rmqctl: 'describe_queue -p small work.1'},
  {rmqctl: 'describe_exchange -p large failures'},
  {rmqctl: 'doctor -p small'},
  {rmqctl: 'top'},
]

const definitions = `exchanges:
  - {name: news, type: topic}
queues:
  - name: news
bindings:
  - {source: news, destination: news, destination_type: queue, routing_key: '#'}
`

const timeoutSeconds = 60

interface Usage {
  /** `undefined` if the program has failed or timed out. */
  seconds: number | undefined
  brokerSeconds: number
  bytes: number
  roundTrips: number
  memoryMb: number
}

/** The ports through which a program reaches the broker. */
type Ports = Record<'management' | 'epmd', number>

/** Runs programs against a broker, one at a time, and measures what they cost it. */
class Meter {
  /** The CPU seconds per second that the broker uses for its statistics. */
  #idleLoad = 0
  readonly broker: Broker
  readonly pid: number

  constructor(broker: Broker, pid: number) {
    this.broker = broker
    this.pid = pid
  }

  /** The fields utime and stime of proc_pid_stat(5), in seconds. */
  #readCpuSeconds(): number {
    const [user, system] = readFileSync(`/proc/${this.pid}/stat`, 'utf8').split(' ').slice(13, 15)
    return (Number(user) + Number(system)) / 100
  }

  /** Measures the load over whole statistics intervals. */
  async calibrate(): Promise<void> {
    const [seconds, before] = [20, this.#readCpuSeconds()]
    await sleep(seconds * 1000)
    this.#idleLoad = (this.#readCpuSeconds() - before) / seconds
  }

  /** @param isCheap whether the program is known to leave the broker no work, so that its CPU time is not needed */
  async run(job: Job, roundTripMs: number, toArgv: (ports: Ports) => string[], isCheap = false): Promise<Usage> {
    const {broker} = this
    if (job.reset) await callApi(broker, ...job.reset)
    const link = new SlowLink(roundTripMs)
    const {ERL_EPMD_PORT: epmdPort, RABBITMQ_DIST_PORT: distributionPort} = broker.tools.env
    const ports = {
      management: await link.forward(broker.managementPort),
      epmd: await link.forwardDistribution(Number(epmdPort), Number(distributionPort)),
    }
    const [file = '', ...args] = toArgv(ports)
    const env = buildEnv(`http://127.0.0.1:${ports.management}`, broker.directory)
    const [start, cpuBefore] = [performance.now(), this.#readCpuSeconds()]
    const child = spawn(file, args, {
      env,
      stdio: ['ignore', 'ignore', 'pipe'],
      timeout: (job.timeoutSeconds ?? timeoutSeconds) * 1000,
    })
    const [stderr, [exitCode]] = await Promise.all([child.stderr.toArray(), once(child, 'close')])
    const seconds = (performance.now() - start) / 1000
    await link.close()
    if (exitCode !== 0) console.error(`${args.join(' ')} exited with ${exitCode}: ${stderr.join('')}`)
    return {
      seconds: exitCode === 0 ? seconds : undefined,
      brokerSeconds: isCheap ? 0 : await this.#awaitIdle(start, cpuBefore),
      bytes: link.bytes,
      roundTrips: link.roundTrips,
      memoryMb: Number(/maxRSS (\d+)/.exec(stderr.join(''))?.[1]) / 1024,
    }
  }

  /**
   * Waits until the broker has finished, since most of the cost of an import or an abandoned request comes after the
   * response. Only whole statistics intervals have the idle load.
   *
   * @returns the CPU seconds beyond that load
   */
  async #awaitIdle(start: number, cpuBefore: number): Promise<number> {
    const intervalSeconds = 5
    const readExcess = () => this.#readCpuSeconds() - cpuBefore - (this.#idleLoad * (performance.now() - start)) / 1000
    const awaitInterval = () => sleep(intervalSeconds * 1000 - ((performance.now() - start) % (intervalSeconds * 1000)))
    await awaitInterval()
    let [excess, increase] = [readExcess(), readExcess()]
    for (let count = 0; increase > 1 && count < 12; count++) {
      await awaitInterval()
      increase = readExcess() - excess
      excess += increase
    }
    return Math.max(0, excess)
  }
}

const reportMemory =
  "data:text/javascript,process.on('exit', () => console.error('maxRSS', process.resourceUsage().maxRSS))"

/** Returns the command lines of the builds of rmqctl, and of the other tools that can do a job. */
function listPrograms(broker: Broker, nodeFile: string, job: Job) {
  const args = job.rmqctl.replace('FILE', join(broker.directory, 'definitions.yaml')).split(' ')
  const admin = findRabbitmqadminV2()
  const {rabbitmqadmin, request} = job
  const curl = ['curl', '--silent', '--fail', '--header', `authorization: ${formatAuthorization(broker)}`]
  const toRabbitmqctl = ({epmd}: Ports) =>
    buildRabbitmqctlArgv(
      {...broker, tools: {...broker.tools, env: {...broker.tools.env, ERL_EPMD_PORT: `${epmd}`}}},
      ...args,
    )
  const toCurl = ({management}: Ports) => {
    const [method = '', path, body] = request ?? []
    return [
      ...curl,
      '--request',
      method,
      ...(body ? ['--json', JSON.stringify(body)] : []),
      `http://127.0.0.1:${management}/api${path}`,
    ]
  }
  return {
    ours: builds.map((build) => () => [nodeFile, '--import', reportMemory, build, ...args]),
    others: [
      job.isNative && toRabbitmqctl,
      admin &&
        rabbitmqadmin !== undefined &&
        (({management}: Ports) => [
          ...admin,
          '--host',
          '127.0.0.1',
          '--port',
          `${management}`,
          ...rabbitmqadmin.split(' '),
        ]),
      request && toCurl,
    ],
  }
}

const formatSeconds = (seconds: number | undefined) => (seconds === undefined ? 'failed' : `${seconds.toFixed(1)} s`)
/** @param usages those of the builds of rmqctl, and then those of the other tools */
const toFormatters = (usages: readonly (Usage | undefined)[]) => ({
  formatOurs: (format: (usage: Usage) => string) => (usages.slice(0, builds.length) as Usage[]).map(format).join(' → '),
  formatOthers: (format: (usage: Usage) => string) =>
    usages.slice(builds.length).map((usage) => (usage ? format(usage) : '')),
})

const formatKilobytes = (bytes: number) => `${Math.ceil(bytes / 1000).toLocaleString('en')} kB`

/** Restores a backup at a round-trip time of 50 ms, in order and concurrently. */
async function measureRestore(meter: Meter, nodeFile: string): Promise<string> {
  const {broker} = meter
  const file = join(broker.directory, 'backup.jsonl')
  const toLine = (id: number) =>
    `${JSON.stringify({queue: 'restored', exchange: '', routing_key: 'restored', payload: `${id}`, payload_encoding: 'string', properties: {delivery_mode: 2}})}\n`
  writeFileSync(file, Array.from({length: 1000}, (_, id) => toLine(id)).join(''))
  const job: Job = {
    rmqctl: 'publish_message',
    reset: ['PUT', '/queues/%2F/restored', {durable: true}],
    timeoutSeconds: 180,
  }
  const rows: string[][] = []
  for (const concurrency of ['1', '32']) {
    const argv = [nodeFile, String(builds.at(-1)), job.rmqctl, '--from', file, '--concurrency', concurrency]
    const {seconds} = await meter.run(job, 50, () => argv, true)
    rows.push([concurrency, formatSeconds(seconds)])
  }
  await callApi(broker, 'DELETE', '/queues/%2F/restored')
  console.error(rows.join(' | '))
  return formatTable(['`--concurrency`', 'Time'], rows)
}

/** Measures commands on a large broker, at round-trip times of 0 and 100 ms. Needs Linux, for the CPU time of the broker. */
export async function measureScale(broker: Broker, nodeFile: string): Promise<string> {
  writeFileSync(join(broker.directory, 'definitions.yaml'), definitions)
  const meter = new Meter(broker, Number((await broker.rabbitmqctl('eval', 'list_to_integer(os:getpid()).')).stdout))
  const restores = await measureRestore(meter, nodeFile)
  const closeConnections = await populateLargeBroker(broker)
  await sleep(2 * statisticsDelayMs)
  await meter.calibrate()
  const rows: Record<'near' | 'far', string[][]> = {near: [], far: []}
  for (const job of jobs) {
    const {ours, others} = listPrograms(broker, nodeFile, job)
    const measured: Record<'near' | 'far', (Usage | undefined)[]> = {near: [], far: []}
    for (const toArgv of [...ours, ...others]) {
      const usage = toArgv ? await meter.run(job, 0, toArgv) : undefined
      measured.near.push(usage)
      measured.far.push(toArgv ? await meter.run(job, 100, toArgv, Number(usage?.brokerSeconds) < 1) : undefined)
    }
    const [near, far] = [toFormatters(measured.near), toFormatters(measured.far)]
    const title = `\`${job.rmqctl}\``
    rows.near.push([
      title,
      near.formatOurs(({seconds}) => formatSeconds(seconds)),
      near.formatOurs(({brokerSeconds}) => formatSeconds(brokerSeconds)),
      near.formatOurs(({bytes}) => formatKilobytes(bytes)),
      near.formatOurs(({memoryMb}) => (Number.isNaN(memoryMb) ? 'unknown' : formatMegabytes(memoryMb))),
      ...near.formatOthers(({seconds, brokerSeconds}) => `${formatSeconds(seconds)} (${formatSeconds(brokerSeconds)})`),
    ])
    rows.far.push([
      title,
      far.formatOurs(({seconds}) => formatSeconds(seconds)),
      far.formatOurs(({roundTrips}) => `${roundTrips}`),
      ...far.formatOthers(({seconds}) => formatSeconds(seconds)),
    ])
    console.error(`${rows.near.at(-1)?.join(' | ')}\n${rows.far.at(-1)?.join(' | ')}`)
  }
  await closeConnections()
  const tools = ['rabbitmqctl', 'rabbitmqadmin v2', 'curl']
  return [
    `The broker has ${largeBrokerDescription}. Each cell is one run, which fails after ${timeoutSeconds} s.`,
    'On loopback. The CPU time of the broker for the other tools is in parentheses:',
    formatTable(['Command', 'Time', 'Broker CPU', 'Responses', 'Peak memory', ...tools], rows.near),
    'With a round-trip time of 100 ms:',
    formatTable(['Command', 'Time', 'Round trips', ...tools], rows.far),
    'Restoring 1,000 messages to an otherwise empty broker, with a round-trip time of 50 ms:',
    restores,
  ].join('\n\n')
}
