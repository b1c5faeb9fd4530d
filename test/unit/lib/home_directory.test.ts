import fs from 'node:fs'
import os from 'node:os'

import {afterEach, describe, expect, it, vi} from 'vitest'

import {findFallbackHome} from '../../../src/lib/home_directory.ts'

const failWith = (code: string) => () => {
  throw Object.assign(new Error(code), {code})
}

describe('the home directory', () => {
  afterEach(() => void vi.restoreAllMocks())

  it.each([
    ['exists', os.tmpdir()],
    ['has not been created yet', '/nonexistent/alice'],
  ])('is kept if it %s', (_, home) => {
    vi.spyOn(os, 'homedir').mockReturnValue(home)
    expect(findFallbackHome()).toBeUndefined()
  })

  it('is taken from passwd if the user cannot enter HOME', () => {
    vi.spyOn(fs, 'accessSync').mockImplementation(failWith('EACCES'))
    vi.spyOn(os, 'userInfo').mockReturnValue({
      username: 'nagios',
      uid: 9,
      gid: 9,
      shell: null,
      homedir: '/var/lib/nagios',
    })
    expect(findFallbackHome()).toBe('/var/lib/nagios')
  })

  it('is a placeholder without HOME and a passwd entry', () => {
    vi.spyOn(os, 'homedir').mockImplementation(failWith('ERR_SYSTEM_ERROR'))
    vi.spyOn(os, 'userInfo').mockImplementation(failWith('ERR_SYSTEM_ERROR'))
    expect(findFallbackHome()).toBe('/nonexistent')
  })
})
