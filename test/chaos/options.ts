import {randomInt} from 'node:crypto'
import {parseArgs} from 'node:util'
import {type BrokerVersion, defaultVersion} from '../helpers/broker/versions.ts'
import {type Decks, defaultScale, faultNames, operationNames, type Scale} from './plan.ts'

export interface Options extends Decks, Scale {
  version: BrokerVersion
  seed: number
  /** The number of the first round. */
  first: number
  rounds: number
}

const text = {type: 'string'} as const

/**
 * Parses the command line. By default, the seed is random, and there are as many rounds as it takes to cover every
 * operation and every fault.
 *
 * @throws Error for an unknown flag or an invalid value
 */
export function parseOptions(args: string[]): Options {
  const {values} = parseArgs({
    args,
    options: {
      seed: text,
      rounds: text,
      first: text,
      broker: text,
      operations: text,
      faults: text,
      nodes: text,
      rate: text,
      'two-faults': {type: 'boolean', default: false},
    },
  })
  const nodeCount = parseCount('nodes', values.nodes) ?? defaultScale.nodeCount
  if (nodeCount < 3) throw new Error('--nodes takes 3 or more')
  if (values['two-faults'] && values.faults === 'kill_rmqctl')
    throw new Error('--two-faults takes another fault besides kill_rmqctl')
  return {
    version: values.broker ?? defaultVersion,
    seed: parseCount('seed', values.seed) ?? randomInt(1, 1_000_000),
    first: parseCount('first', values.first) ?? 1,
    rounds: parseCount('rounds', values.rounds) ?? Math.max(operationNames.length, faultNames.length),
    operations: parseChoices('operations', operationNames, values.operations),
    faults: parseChoices('faults', faultNames, values.faults),
    nodeCount,
    faultCount: values['two-faults'] ? 2 : 1,
    publishRate: parseCount('rate', values.rate) ?? defaultScale.publishRate,
  }
}

function parseCount(flag: string, value: string | undefined): number | undefined {
  if (value === undefined) return undefined
  if (!/^[1-9]\d*$/.test(value)) throw new Error(`--${flag} takes a positive integer`)
  return Number(value)
}

/** Parses a comma-separated list. By default, it has all choices. */
function parseChoices<T extends string>(flag: string, choices: readonly T[], value = choices.join()): T[] {
  const names = value.split(',')
  if (!names.every((name) => choices.includes(name as T))) throw new Error(`--${flag} takes some of ${choices}`)
  return choices.filter((choice) => names.includes(choice))
}

/** Returns the command that repeats one round. */
export function formatRepeatCommand(options: Options, round: number): string {
  const {version, seed, operations, faults, nodeCount, faultCount, publishRate} = options
  return [
    `npm run test:chaos -- --broker ${version} --seed ${seed} --first ${round} --rounds 1`,
    ...(operations.length < operationNames.length ? [`--operations ${operations}`] : []),
    ...(faults.length < faultNames.length ? [`--faults ${faults}`] : []),
    ...(nodeCount === defaultScale.nodeCount ? [] : [`--nodes ${nodeCount}`]),
    ...(faultCount === 1 ? [] : ['--two-faults']),
    ...(publishRate === defaultScale.publishRate ? [] : [`--rate ${publishRate}`]),
  ].join(' ')
}
