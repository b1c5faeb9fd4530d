import type {ShownMessage} from '../../client/api/messages/index.ts'
import type {BackupFile} from '../../operations/messages/backup/backup_file.ts'
import {fromJson} from '../../output/columns.ts'
import type {Io} from '../../output/io.ts'
import type {Printer} from '../../output/printer.ts'
import {concatPayloads, formatMessage, toMessageRow} from './messages.ts'

interface OutputFlags {
  /** Whether one message at most is wanted. */
  isSingle: boolean
  raw: boolean
  formatter?: string | undefined
  'output-file'?: string | undefined
}

/** Prints the messages of `get_messages`, in one batch or several, or appends them to its `file`. */
export class MessageOutput {
  file: BackupFile | undefined
  /** The number of messages that were printed or written. */
  count = 0
  /** `raw`, `text` for a terminal, or the name of a formatter. */
  readonly format: string
  readonly io: Io
  readonly printer: Printer
  readonly flags: OutputFlags

  constructor(io: Io, printer: Printer, flags: OutputFlags) {
    this.io = io
    this.printer = printer
    this.flags = flags
    if (this.isFile) this.format = 'json_stream'
    else if (flags.raw) this.format = 'raw'
    else this.format = flags.formatter === undefined && io.stdout.isTTY ? 'text' : printer.formatterName
  }

  /** Whether --output-file is given. A dry run creates no `file`. */
  get isFile(): boolean {
    return this.flags['output-file'] !== undefined
  }

  /** Whether the format lets messages be printed batch by batch, unlike a single JSON document. */
  get isChunked(): boolean {
    return ['raw', 'text', 'table', 'json_stream'].includes(this.format)
  }

  async print(queue: string, received: readonly ShownMessage[]): Promise<void> {
    const {io, printer, file, format} = this
    const isContinued = this.count > 0
    if (file) await file.append(received)
    // The `read` of a shell discards a last line that has no newline.
    else if (format === 'raw') io.printBytes(concatPayloads(received, this.flags.isSingle ? '' : '\n'))
    else if (format === 'text' && received.length === 0) io.print(`No messages are ready in '${queue}'.\n`)
    else if (format === 'text') io.print((isContinued ? '\n' : '') + received.map(formatMessage).join('\n'))
    else if (printer.isObjectFormat) await printer.printValue(fromJson(received))
    else await printer.printRows(received.map(toMessageRow), {isContinued})
    this.count += received.length
  }
}
