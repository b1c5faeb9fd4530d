import type {Term} from '../lib/erlang/term.js'
import type {ErrorLayout} from '../lib/errors.js'
import type {Metric, PluginResult} from './nagios.js'

/** The result of a health check. `Printer.printCheck` formats it as text, as an object, or for Nagios. */
export interface CheckResult {
  /** The outcome of the check. Except for Nagios, WARNING counts as success. */
  status: PluginResult['status']
  /** What the check has found, in one or more lines. */
  summary: string
  /** The performance data for Nagios. If it needs a request, pass a function, which is called only for that formatter. */
  metrics?: readonly Metric[] | (() => Promise<Metric[]>)
  /** What rabbitmqctl prints, if that is not the summary; '' prints nothing. */
  text?: string | undefined
  /** Where the message of a failed health check is printed relative to the prefix `Error:`. By default, there is no prefix. */
  layout?: ErrorLayout
  /** Whether the text is printed despite -s, as by some checks of rabbitmqctl. */
  ignoresSilent?: boolean
  /** The result for the JSON and YAML formatters. By default, it has only the field `result`. */
  object?: Record<string, Term>
}
