import {UsageError} from '../../lib/errors.ts'

const units = ['', 'k', 'kB', 'kiB', 'M', 'MB', 'MiB', 'G', 'GB', 'GiB']
const createBadArgumentError = () => new UsageError('Bad argument.', 'dataError')

const isErlangNumber = (text: string) => /^[-+]?\d+(\.\d+)?(e[-+]?\d+)?$/i.test(text)

/** Checks the arguments of `set_disk_free_limit`: `1000`, `2GB` or `mem_relative` with a fraction. @throws UsageError */
export function assertDiskLimit(limit: string, fraction: string | undefined): void {
  if (limit === 'mem_relative') {
    if (fraction === undefined) throw UsageError.notEnoughArguments()
    if (!isErlangNumber(fraction) || Number(fraction) < 0) throw createBadArgumentError()
    return
  }
  if (fraction !== undefined) throw UsageError.tooManyArguments()
  const [, number, unit = ''] = /^([-+]?\d+)(.*)$/s.exec(limit) ?? []
  if (number === undefined || !units.includes(unit) || (unit !== '' && Number(number) < 0))
    throw createBadArgumentError()
}

/** Checks the arguments of `set_vm_memory_high_watermark`: `0.6` or `absolute 2GB`. @throws UsageError */
export function assertWatermark(fraction: string, value: string | undefined): void {
  if (fraction === 'absolute') {
    if (value === undefined) throw UsageError.notEnoughArguments()
    const [, number, unit = ''] = /^([-+]?\d+)(.*)$/s.exec(value) ?? []
    if (number === undefined) throw createBadArgumentError()
    if (unit.startsWith('.')) throw UsageError.badArgument('The threshold should be an integer.')
    if (!units.includes(unit)) throw UsageError.badArgument('Invalid units.')
    return
  }
  if (value !== undefined) throw UsageError.tooManyArguments()
  if (!isErlangNumber(fraction)) throw createBadArgumentError()
  if (Number(fraction) < 0 || Number(fraction) > 1)
    throw UsageError.badArgument('The threshold should be a fraction between 0.0 and 1.0')
}
