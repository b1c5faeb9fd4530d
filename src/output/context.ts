import type {Writable} from 'node:stream'

import {type Input, Io, type Output} from './io.ts'
import {Shutdown} from './signals.ts'

/** A command's access to its process. A command that runs another derives a child: `{...context, io}`. */
export interface Context {
  readonly io: Io
  readonly env: NodeJS.ProcessEnv
  /** Aborted by SIGINT, SIGTERM or SIGHUP, its `reason`. Work in `shutdown.defer` should finish what is in flight. */
  readonly signal: AbortSignal
  readonly shutdown: Shutdown
}

type OutputStream = Writable & Partial<Pick<Output, 'isTTY' | 'columns' | 'rows' | 'fd'>>

/** The parts of `process` that a caller of `main` can replace. */
export interface ProcessLike {
  readonly stdin: Input
  readonly stdout: OutputStream
  readonly stderr: OutputStream
  readonly env: NodeJS.ProcessEnv
  title?: string
}

interface ContextOptions {
  isCompatibilityMode?: boolean
  isQuiet?: boolean
  runtime?: ProcessLike
  shutdown?: Shutdown
}

/** Creates a root context, by default that of this process. */
export function createContext({
  isCompatibilityMode = false,
  isQuiet = false,
  runtime = process,
  shutdown = new Shutdown(),
}: ContextOptions = {}): Context {
  const {env} = runtime
  const streams = {
    get stdin() {
      return runtime.stdin
    },
    stdout: toOutput(runtime.stdout, env, isCompatibilityMode),
    stderr: toOutput(runtime.stderr, env, isCompatibilityMode),
  }
  const io = new Io(streams, {
    isCompatibilityMode,
    isAscii: process.platform !== 'win32' && !/utf-?8/i.test(env.LC_ALL || env.LC_CTYPE || env.LANG || ''),
    showsProgress: !isCompatibilityMode && !isQuiet && streams.stderr.canRedraw,
    logsWaits: !isCompatibilityMode && !isQuiet && !streams.stderr.canRedraw,
  })
  shutdown.io = io
  return {io, env, signal: shutdown.signal, shutdown}
}

function toOutput(stream: OutputStream, env: NodeJS.ProcessEnv, isCompatibilityMode: boolean): Output {
  const {NO_COLOR, FORCE_COLOR, TERM} = env
  const isTTY = stream.isTTY === true
  const canRedraw = isTTY && TERM !== 'dumb'
  const isColorEnabled = FORCE_COLOR === undefined ? canRedraw : FORCE_COLOR !== '0' && FORCE_COLOR !== 'false'
  return {
    isTTY,
    get columns() {
      return stream.columns
    },
    get rows() {
      return stream.rows
    },
    fd: stream.fd,
    isInteractive: isTTY && !isCompatibilityMode,
    canRedraw,
    hasColor: isColorEnabled && !NO_COLOR,
    isBuffered: false,
    write: (chunk, onWritten) => stream.write(chunk, onWritten),
  }
}
