import type {FaultPlan} from './plan.ts'

/** The number of lease renewals depends on timing, so they do not count. */
const isWrite = (request: string) => !/^GET |^PUT \/api\/queues\/.*\/rmqctl-replacing-/.test(request)

/** Selects one of the first `count` writes, by the position of the fault. A run should send at least that many. */
export function atWrite({position}: Pick<FaultPlan, 'position'>, count: number): (request: string) => boolean {
  let remaining = Math.floor(position * count)
  return (request) => isWrite(request) && remaining-- === 0
}

/** Selects one of the next three writes, or the tenth request: after a fault, rmqctl may not write again. */
export function soonAfter(fault: Pick<FaultPlan, 'position'>): (request: string) => boolean {
  const isSelectedWrite = atWrite(fault, 3)
  let remaining = 10
  return (request) => isSelectedWrite(request) || --remaining === 0
}
