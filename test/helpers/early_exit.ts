import {mkdtempSync, readdirSync, readFileSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {onTestFinished, vi} from 'vitest'
import {Shutdown} from '../../src/output/signals.ts'

/** Returns a function that runs the shutdown hooks as a signal would, without ending the process. */
export function captureShutdownHooks(): () => Promise<unknown> {
  const hooks = new Set<() => unknown>()
  const spy = vi.spyOn(Shutdown.prototype, 'addHook').mockImplementation((hook) => {
    hooks.add(hook)
    return () => hooks.delete(hook)
  })
  onTestFinished(() => spy.mockRestore())
  return () => Promise.all([...hooks].map((hook) => hook()))
}

/** Gives the test its own temporary directory. @returns a function that reads the payloads of its recovery files */
export function captureRecoveryFiles(): () => string[] {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-test-'))
  vi.stubEnv('TMPDIR', directory)
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(directory, {recursive: true})
  })
  const readLines = (name: string) =>
    readFileSync(join(directory, name, 'messages.jsonl'), 'utf8')
      .trimEnd()
      .split('\n')
  return () =>
    readdirSync(directory)
      .flatMap(readLines)
      .map((line) => JSON.parse(line).payload)
}
