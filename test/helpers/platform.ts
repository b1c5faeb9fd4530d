import {afterEach, beforeEach} from 'vitest'

/** Sets `process.platform` to `win32` in the tests of a file or a suite. The modules of Node.js behave as before. */
export function simulateWindows(): void {
  const {platform} = process
  beforeEach(() => void Object.defineProperty(process, 'platform', {value: 'win32'}))
  afterEach(() => void Object.defineProperty(process, 'platform', {value: platform}))
}
