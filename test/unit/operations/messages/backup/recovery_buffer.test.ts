import {mkdtempSync, readFileSync, rmSync, statSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

import {afterEach, describe, expect, it, vi} from 'vitest'
import type {ReceivedMessage} from '../../../../../src/client/api/messages/index.ts'
import {RecoveryBuffer} from '../../../../../src/operations/messages/backup/recovery_buffer.ts'
import {captureRecoveryFiles} from '../../../../helpers/early_exit.ts'

const message = {payload: 'ä "1"', queue: 'q'} as ReceivedMessage
const missing = '/no/such/directory'

function keep() {
  const buffer = new RecoveryBuffer()
  buffer.add([message])
  return buffer
}

describe('messages that a reader may have missed', () => {
  afterEach(() => vi.unstubAllEnvs())

  it('are saved in the home directory if the temporary directory is not writable', async () => {
    const home = mkdtempSync(join(tmpdir(), 'home-'))
    vi.stubEnv('TMPDIR', missing)
    vi.stubEnv('HOME', home)
    const {count, file = ''} = (await keep().writeToFile()) ?? {}
    expect([count, file.startsWith(home), JSON.parse(readFileSync(file, 'utf8'))]).toEqual([1, true, message])
    rmSync(home, {recursive: true})
  })

  it('are saved in a file that only its owner can read', async () => {
    captureRecoveryFiles()
    const {file = ''} = (await keep().writeToFile()) ?? {}
    expect(statSync(file).mode & 0o777).toBe(0o600)
  })

  it('are returned if no directory is writable', async () => {
    vi.stubEnv('TMPDIR', missing)
    vi.stubEnv('HOME', missing)
    expect(await keep().writeToFile()).toEqual({count: 1, lines: JSON.stringify(message)})
  })
})
