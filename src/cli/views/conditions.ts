import {parseAgeMs, parseDateMs, toEpochMs} from '../../lib/dates.ts'
import {isNumber, type Term} from '../../lib/erlang/term.ts'
import {ToolError, UnknownColumns, UsageError} from '../../lib/errors.ts'
import {formatApproximateDuration} from '../../lib/numbers.ts'
import {shellQuote} from '../../lib/shell_quote.ts'
import {toClause} from '../../lib/text.ts'
import {compileFilterPattern} from '../../model/byte_pattern.ts'
import {formatCell} from '../../output/cell.ts'
import {
  type Column,
  type Columns,
  explainUnknown,
  findColumn,
  listTestedFields,
  readCell,
} from '../../output/columns.ts'
import {getUnitBytes} from './units.ts'

/** A condition on a column, such as `messages<=1000`. */
export interface Condition {
  column: string
  operator: string
  /** Whether the condition compares its column with a number, as `messages<=1000` does. */
  isNumeric: boolean
  /** The bounds that `>=`, `<=` and `=` set. `<` and `>` set neither. */
  min?: number | undefined
  max?: number | undefined
  /** What --match reads instead of `column`, if an item has several names. */
  allNames?: Column<never>
  /** Returns a clause that explains why the value violates the condition, or `undefined` if it satisfies it. */
  findViolation(value: Term): string | undefined
  /** Returns a clause if the condition can never hold for a value of this type, as with `durable=yes`. */
  findTypeMismatch?(value: Term): string | undefined
}

/** Matches a column, an operator and a value. It also captures any whitespace before and after the operator. */
const conditionPattern = /^([\w-]+(?:\.[^!<>=~]*?)?)(\s*)(!=|<=|>=|=|<|>|~)(\s*)(.*)$/s

const emptyValuePattern = '^$'

function splitCondition(text: string, columns: Columns<never>): {column: string; operator: string; operand: string} {
  const [, column = '', spaceBefore = '', operator = '', spaceAfter = '', operand = ''] =
    conditionPattern.exec(text) ?? []
  if (column === '')
    throw new UsageError(
      `'${text}' is not a valid condition: write it as column=value, such as messages=0, or in quotes such as 'messages<10'`,
    )
  const definition = findColumn(columns, column)
  if (!definition) throw new UnknownColumns([column])
  if (definition.nearest) throw new UsageError(`the management API has no ${column}`)
  // A shell variable may be empty by mistake.
  if (operand === '')
    throw new UsageError(`'${text}' has no value: to find empty ones, write '${column}~${emptyValuePattern}'`)
  if (operator === '~') return {column, operator, operand: spaceBefore === '' ? spaceAfter + operand : operand}
  if (operand.startsWith('=')) throw new UsageError(`'${text}' has an extra equals sign: remove it`)
  if (operator === '=' && /^[<>]\s*-?\d/.test(operand))
    throw new UsageError(`'${text}' has no such operator: write ${operand[0]}=`)
  if ((spaceBefore === '') !== (spaceAfter === '') || /\s$/.test(operand))
    throw new UsageError(`'${text}' has an extra space: remove it`)
  return {column, operator, operand}
}

/** Parses a condition. @param now the time from which an age is measured; by default that of each test. @throws UsageError */
export function parseCondition(text: string, columns: Columns<never>, now?: number): Condition {
  const {column, operator, operand} = splitCondition(text, columns)
  if (operator === '~') return createPatternCondition(column, operand)
  if (columns[column]?.displayFormat === 'time' || /^(\w+_)?timestamp$/.test(column))
    return createTimeCondition({column, operator, operand}, now)
  const isRange = /[<>]/.test(operator)
  if (isRange && column.endsWith('version')) return createVersionCondition({column, operator, operand})
  const number = parseQuantity(operand)
  if (isRange && number === undefined) throw new UsageError(`${text}: '${operand}' is not a number, size or date`)
  const findViolation = isRange ? findRangeViolation : findEqualityViolation
  return {
    column,
    operator,
    isNumeric: number !== undefined,
    min: operator === '>=' || operator === '=' ? number : undefined,
    max: operator === '<=' || operator === '=' ? number : undefined,
    findViolation(value) {
      if (value === null) return describeUnknownValue(column)
      return findViolation({column, operator, operand, number, value, text: formatCell(value)})
    },
    findTypeMismatch(value) {
      const type = isRange ? undefined : findOtherType({operand, number, value})
      return type && `${column} is ${type}, so ${text} selects nothing`
    },
  }
}

/** Compares a time with a date, an epoch time or an age. For an age, `>2h` selects what is older. @throws UsageError */
function createTimeCondition(parts: Pick<CellTest, 'column' | 'operator' | 'operand'>, now?: number): Condition {
  const {column, operator, operand} = parts
  const text = `${column}${operator}${operand}`
  const ageMs = parseAgeMs(operand)
  // A small number is an age without its unit.
  const number = ageMs ?? (/^(0|\d{9,})$/.test(operand) ? toEpochMs(Number(operand)) : parseDateMs(operand))
  if (number === undefined)
    throw new UsageError(`${text}: '${operand}' is not a date, or an age such as 90s, 15m, 2h or 7d`)
  const isRange = /[<>]/.test(operator)
  if (!isRange && !/^\d+$|:/.test(operand)) throw new UsageError(`${text} names a single instant: compare with < or >`)
  const findViolation = (value: Term) => {
    const cell = formatCell(value)
    const time = isNumber(value) ? toEpochMs(Number(cell)) : parseDateMs(cell)
    if (time === undefined) return describeUnknownValue(column)
    if (!isRange) return findEqualityViolation({...parts, number, value: time, text: `${time}`})
    const age = (now ?? Date.now()) - time
    const actual =
      ageMs === undefined ? {value: time, text: cell} : {value: age, text: `${formatApproximateDuration(age)} ago`}
    return findRangeViolation({...parts, number, ...actual})
  }
  return {column, operator, isNumeric: false, findViolation}
}

/** Compares versions part by part, so that 5.10 is above 5.9. */
function createVersionCondition(parts: Pick<CellTest, 'column' | 'operator' | 'operand'>): Condition {
  const readVersion = (text: string) => /\d+(\.\d+)*/.exec(text)?.[0].replace(/(\.0)+$/, '')
  const bound = readVersion(parts.operand)
  if (bound === undefined) throw new UsageError(`'${parts.operand}' is not a version, such as 5.9`)
  const findViolation = (value: Term) => {
    const text = formatCell(value)
    const order = readVersion(text)?.localeCompare(bound, 'en', {numeric: true})
    if (order === undefined) return describeUnknownValue(parts.column)
    return findRangeViolation({...parts, number: 0, value: order, text})
  }
  return {column: parts.column, operator: parts.operator, isNumeric: false, findViolation}
}

/** A condition fails if its column has no value, even `consumers!=0`. */
const describeUnknownValue = (column: string) => `${column} is empty, or not known yet`

function createPatternCondition(column: string, pattern: string): Condition {
  const matches = compilePattern(pattern)
  return {
    column,
    operator: '~',
    isNumeric: false,
    findViolation(value) {
      if (value === null) return pattern === emptyValuePattern ? undefined : describeUnknownValue(column)
      const text = formatCell(value)
      return matches(text) ? undefined : `${column} is ${text}, which does not match ${pattern}`
    },
  }
}

/** Compiles the regular expression of a flag such as --match. @throws UsageError */
export function compilePattern(pattern = '.*'): (text: string) => boolean {
  try {
    return compileFilterPattern(pattern)
  } catch (error) {
    throw error instanceof ToolError ? new UsageError(toClause(error.message)) : error
  }
}

/** A condition, with the value and the text of the cell that it is tested on. */
interface CellTest {
  column: string
  operator: string
  operand: string
  /** The operand as a number, if it is numeric. */
  number: number | undefined
  value: Term
  text: string
}

function findEqualityViolation({column, operator, operand, number, value, text}: CellTest): string | undefined {
  const isElement = Array.isArray(value) && value.some((each) => formatCell(each) === operand)
  const isEqual = text === operand || isElement || (isNumber(value) && Number(text) === number)
  if (operator === '=') return isEqual ? undefined : `${column} is ${text}, not ${operand}`
  if (isEqual) return `${column} is ${text}`
  // With `!=`, a misspelt value would match everything.
  return findOtherType({operand, number, value}) && `${column} is ${text}, which cannot be compared with ${operand}`
}

/** Describes the type of a value, if the operand is not of that type. */
function findOtherType({operand, number, value}: Pick<CellTest, 'operand' | 'number' | 'value'>): string | undefined {
  if (isNumber(value)) return number === undefined ? 'a number' : undefined
  return typeof value === 'boolean' && !/^(true|false)$/.test(operand) ? 'true or false' : undefined
}

function findRangeViolation({column, operator, operand, number = 0, value, text}: CellTest): string | undefined {
  // Clients write many numbers as strings, such as the expiration of a message.
  const actual = isNumber(value) || /^-?\d+(\.\d+)?$/.test(text) ? Number(formatCell(value)) : parseDateMs(text)
  if (actual === undefined) return `${column} is ${text}, which is not a number`
  const isLess = actual < number
  const isGreater = actual > number
  const violations: Record<string, string | false> = {
    '<': !isLess && `not less than ${operand}`,
    '<=': isGreater && `more than ${operand}`,
    '>': !isGreater && `not more than ${operand}`,
    '>=': isLess && `less than ${operand}`,
  }
  const violation = violations[operator]
  return violation ? `${column} is ${text}, ${violation}` : undefined
}

/** Parses `12`, `0.5`, a size such as `100MB` (to bytes), or a date (to milliseconds since the epoch). */
function parseQuantity(text: string): number | undefined {
  const [, number, unit = ''] = /^(-?\d+(?:\.\d+)?) ?([a-z]+)?$/i.exec(text) ?? []
  if (number === undefined) return parseDateMs(text)
  const multiplier = unit === '' ? 1 : getUnitBytes(unit)
  return multiplier === undefined ? undefined : Number(number) * multiplier
}

/** Whether a condition accepts a count of 0 but not of 1, as `messages=0` and `consumers<1` do. */
export const requiresZero = ({findViolation}: Condition): boolean =>
  findViolation(0) === undefined && findViolation(1) !== undefined

/** Whether a condition may stop holding when consumers are added, as `consumers=0` and `consumers<=2` may. */
export const limitsConsumers = (condition: Condition): boolean =>
  condition.column === 'consumers' &&
  (requiresZero(condition) || condition.findViolation(Number.MAX_SAFE_INTEGER) !== undefined)

/** The filter that `--match` and `--where` apply to a table. */
export class Selection {
  readonly #columns: Columns<never>
  readonly conditions: readonly Condition[]

  constructor(conditions: readonly Condition[], columns: Columns<never>) {
    this.conditions = conditions
    this.#columns = columns
  }

  /** The response fields that the conditions read. */
  get requiredFields(): string[] {
    return this.conditions.flatMap(({column, allNames}) =>
      listTestedFields(allNames ?? findColumn(this.#columns, column)),
    )
  }

  /** Returns an explanation for each condition that an item violates. An unknown value violates every condition. */
  listViolations(item: unknown): string[] {
    return this.conditions.flatMap(({column, allNames, findViolation}) => {
      const definition = allNames ?? findColumn(this.#columns, column)
      if (explainUnknown(definition, item) !== undefined) return describeUnknownValue(column)
      return findViolation(readCell(definition, item)) ?? []
    })
  }

  /** Returns the first unknown value of an item that is excluded only because of unknown values. */
  findUnknown(item: unknown): {column: string; reason: string} | undefined {
    const unknown = this.conditions.flatMap(({column, allNames}) => {
      const reason = explainUnknown(allNames ?? findColumn(this.#columns, column), item)
      return reason === undefined ? [] : [{column, reason}]
    })
    return unknown.length > 0 && unknown.length === this.listViolations(item).length ? unknown[0] : undefined
  }

  /** Describes a condition whose operand has another type than all values of its column, as a clause. */
  findTypeMismatch(items: readonly unknown[]): string | undefined {
    for (const {column, findTypeMismatch} of this.conditions) {
      if (!findTypeMismatch) continue
      const definition = findColumn(this.#columns, column)
      const values = items.map((item) => readCell(definition, item)).filter((value) => value !== null)
      if (values.length > 0 && values.every(findTypeMismatch)) return findTypeMismatch(values[0] as Term)
    }
    return undefined
  }

  includes(item: unknown): boolean {
    return this.listViolations(item).length === 0
  }
}

/** Parses --match, which applies to `nameColumn`, and --where. @throws UsageError */
export function parseSelection(
  {match, where = []}: {match?: string | undefined; where?: string[] | undefined},
  columns: Columns<never>,
  nameColumn: string,
): Selection {
  const nameConditions = match === undefined ? [] : [parseNameCondition(match, columns, nameColumn)]
  return new Selection([...nameConditions, ...where.map((text) => parseCondition(text, columns))], columns)
}

function parseNameCondition(pattern: string, columns: Columns<never>, column: string): Condition {
  if (pattern === '') throw new UsageError("--match '' matches every name: omit it, or give it a pattern")
  const {allNames} = columns[column] ?? {}
  if (allNames) return createNamesCondition(column, allNames, pattern)
  if (columns[column]) return createPatternCondition(column, pattern)
  const [firstColumn = ''] = Object.keys(columns)
  throw new UsageError(
    `--match needs a list with names: use --where, such as --where ${shellQuote(`${firstColumn}~${pattern}`)}`,
  )
}

/** One matching name selects an item. A pattern that accepts arbitrary text, such as `^(?!web).`, excludes by any name. */
function createNamesCondition(column: string, allNames: Column<never>, pattern: string): Condition {
  const matches = compilePattern(pattern)
  const quantifier = matches('\0') ? 'every' : 'some'
  const findViolation = (names: Term) =>
    (names as string[])[quantifier](matches) ? undefined : `${column} does not match ${pattern}`
  return {column, operator: '~', allNames, isNumeric: false, findViolation}
}
