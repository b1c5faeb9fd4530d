import type {Term} from '../lib/erlang/term.ts'
import type {ErrorLayout} from '../lib/errors.ts'
import type {Metric, PluginResult} from './nagios.ts'

/** The result of a health check. `Printer.printCheck` formats it as text, as an object, or for Nagios. */
export interface CheckResult {
  /** WARNING exits with 0 like OK, unless the formatter is `nagios`. */
  status: PluginResult['status']
  /** What the health check has found, in one or more lines. */
  summary: string
  /** Further lines after the summary or the text, in which a name cannot forge a line. JSON and YAML omit them. */
  details?: readonly string[]
  /** The performance data for Nagios. If it needs a request, pass a function, which is called only for that formatter. */
  metrics?: readonly Metric[] | (() => Promise<Metric[]>)
  /** The plain-text output, if rabbitmqctl words the result differently from `summary`. With '', nothing is printed. */
  text?: string | undefined
  /** Where the message of a failed health check is printed relative to the prefix `Error:`. By default, there is no prefix. */
  layout?: ErrorLayout
  /** Whether to print the result even with --silent, as rabbitmqctl does for some health checks. */
  ignoresSilent?: boolean
  /** The result for the JSON and YAML formatters. By default, it has only the field `result`. */
  object?: Record<string, Term>
}

/** Whether a check exits with 0 in formats other than Nagios. */
export const hasPassed = ({status}: Pick<CheckResult, 'status'>): boolean => status === 'OK' || status === 'WARNING'
