import {execFile} from 'node:child_process'
import {existsSync, mkdtempSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {promisify} from 'node:util'

import {afterAll, beforeAll, describe, expect, it} from 'vitest'
import {broker} from '../helpers/live/shared_broker.js'
import {clearState, namePrefix} from '../helpers/live/state.js'
import {locateNodejs} from '../helpers/nodejs.js'

const root = join(import.meta.dirname, '../..')
const run = promisify(execFile)
const npm = (...args: string[]) => run('npm', [...args, '--no-audit', '--no-fund'], {cwd: root})

describe('the package, installed globally', () => {
  const folder = mkdtempSync(join(tmpdir(), 'rmqctl-installed-'))
  const program = join(folder, 'bin/rmqctl')
  let archive: string

  beforeAll(async () => {
    const {stdout} = await npm('pack', '--json', '--pack-destination', folder)
    const [{filename}] = JSON.parse(stdout) as [{filename: string}]
    archive = join(folder, filename)
    await npm('install', '--global', '--ignore-scripts', '--prefix', folder, archive)
  })
  afterAll(() => rmSync(folder, {recursive: true}))

  it('has its manual pages where `man` looks for them', () => {
    for (const page of ['man1/rmqctl.1', 'man1/rmqctl-list_queues.1', 'man5/rmqctl.toml.5'])
      expect(existsSync(join(folder, 'share/man', page)), page).toBe(true)
  })

  it('runs under npx without being installed', async () => {
    const env = {...process.env, RMQCTL_URL: broker.url, npm_config_cache: join(folder, 'cache')}
    const words = ['--yes', `--package=${archive}`, '--', 'rmqctl', '-q', 'list_vhosts']
    expect((await run('npx', words, {env, cwd: folder})).stdout).toMatch(/^name\n/)
  })

  for (const major of [20, 22, 24, 26]) {
    it(`runs the main commands on Node.js ${major}`, async () => {
      await clearState(broker)
      const node = locateNodejs(major)
      const env = {PATH: process.env.PATH ?? '', XDG_CONFIG_HOME: '/nonexistent', RMQCTL_URL: broker.url}
      const rmqctl = async (...args: string[]) => (await run(node, [program, ...args], {env, cwd: folder})).stdout
      const [vhost, user] = [`${namePrefix}_v`, `${namePrefix}_u`]

      expect((await run(node, ['--version'])).stdout).toMatch(new RegExp(`^v${major}\\.`))
      expect(await rmqctl('add_vhost', vhost)).toBe(`Adding vhost "${vhost}" ...\n`)
      expect(await rmqctl('-q', 'add_user', user, 's3cret')).toBe('')
      expect(await rmqctl('-q', 'set_permissions', '-p', vhost, user, '^a', '.*', '')).toBe('')
      expect(await rmqctl('-q', 'list_permissions', '-p', vhost)).toBe(
        `user\tconfigure\twrite\tread\n${user}\t^a\t.*\t\n`,
      )
      expect(await rmqctl('list_queues', '-p', vhost, '--formatter', 'json')).toBe('[\n]\n')
      expect(await rmqctl('authenticate_user', '-q', user, 's3cret')).toBe('Success\n')
      expect(await rmqctl('-s', 'list_users', '--formatter', 'csv')).toContain(`"${user}","[]"\n`)
      expect(await rmqctl('delete_user', user)).toBe(`Deleting user "${user}" ...\n`)
      await clearState(broker)
    })
  }
})
