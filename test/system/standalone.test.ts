import {execFile} from 'node:child_process'
import {readFileSync, rmSync, symlinkSync} from 'node:fs'
import {join} from 'node:path'
import {promisify} from 'node:util'

import {afterAll, beforeAll, describe, expect, it} from 'vitest'
import {broker} from '../helpers/live/shared_broker.js'
import {locateNodejs} from '../helpers/nodejs.js'

const root = join(import.meta.dirname, '../..')
const run = promisify(execFile)
const buildScript = join(root, 'scripts/standalone.js')
/** Debian and conda-forge have no Node.js build that can be embedded. */
const hasOfficialNodejs = Boolean(process.env.RMQCTL_TEST_NODEJS_26)

describe('the standalone build', () => {
  it('rejects an older Node.js', async () => {
    await expect(run(locateNodejs(24), [buildScript])).rejects.toMatchObject({
      code: 1,
      stderr: expect.stringContaining('is too old'),
    })
  })
})

describe.runIf(hasOfficialNodejs)('the standalone executable', () => {
  const folder = join(broker.folder, 'standalone')
  // The empty PATH hides any installed Node.js and the files of the package.
  const options = {env: {PATH: '', XDG_CONFIG_HOME: '/nonexistent', RMQCTL_URL: broker.url}, cwd: folder}
  const rmqctl = join(folder, 'rmqctl')

  beforeAll(async () => {
    await run(locateNodejs(26), [buildScript, folder])
  }, 300_000)
  afterAll(() => rmSync(folder, {recursive: true}))

  it('comes with the licences of rmqctl, the bundled packages and Node.js', () => {
    expect(readFileSync(join(folder, 'LICENSE'), 'utf8')).toContain('the rmqctl authors')
    const licenses = readFileSync(join(folder, 'THIRD_PARTY_LICENSES.txt'), 'utf8')
    expect(licenses).toContain(readFileSync(join(root, 'dist/THIRD_PARTY_LICENSES.txt'), 'utf8'))
    expect(licenses).toContain('Node.js is licensed for use as follows')
  })

  it('prints its version', async () => {
    expect((await run(rmqctl, ['version'], options)).stdout).toMatch(/^rmqctl \d+\.\d+\.\d+(-rc\.\d+)?\n/)
  })

  it('prints the help of a command', async () => {
    expect((await run(rmqctl, ['help', 'list_queues'], options)).stdout).toContain('list_queues [--vhost <vhost>]')
  })

  it('lists queues', async () => {
    const {stdout} = await run(rmqctl, ['list_queues', 'name', 'messages', '-p', '/'], options)
    expect(stdout).toMatch(/^Timeout: 60\.0 seconds \.\.\.\nListing queues for vhost \/ \.\.\.\n/)
    expect((await run(rmqctl, ['-q', 'list_users', '--formatter', 'csv'], options)).stdout).toContain('"guest"')
  })

  it('acts as one of the six tools through a link of its name', async () => {
    const link = join(folder, 'rabbitmq-diagnostics')
    symlinkSync(rmqctl, link)
    expect((await run(link, ['-q', 'check_running'], options)).stdout).toContain('fully booted and running')
    await expect(run(link, ['nosuch'], options)).rejects.toMatchObject({
      code: 64,
      stderr: expect.stringContaining('\nrabbitmq-diagnostics [--node <node>]'),
    })
  })
})
