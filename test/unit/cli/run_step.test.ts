import {describe, expect, it} from 'vitest'
import {runStep} from '../../../src/cli/via/run.ts'

const runScript = (script: string, timeoutMs = 50_000) =>
  runStep({RMQCTL_PASSWORD: 's3cret', KEPT: 'yes'}, [process.execPath, '-e', script], '--exec', timeoutMs)

describe('runStep', () => {
  it("passes on the environment without rmqctl's variables", async () => {
    const script = 'process.exitCode = process.env.KEPT && !process.env.RMQCTL_PASSWORD ? 0 : 1'
    expect(await runScript(script)).toBeUndefined()
    expect(await runScript('process.exitCode = 1')).toBeDefined()
  })

  it('reports how a program has failed', async () => {
    expect(await runScript('process.exitCode = 7')).toBe('exited with 7')
    expect(await runScript("process.kill(process.pid, 'SIGKILL')")).toBe('was terminated by SIGKILL')
  })

  it('terminates a program that does not finish', async () => {
    expect(await runScript('setInterval(() => {}, 1000)', 100)).toBe('did not finish within 100 ms, and was terminated')
  })

  it('names a program that cannot be started', async () => {
    await expect(runStep({}, ['/no/such/program'], '--exec', 1000)).rejects.toThrow('there is no such program')
  })
})
