// @versions 3.10.8

import {execFile} from 'node:child_process'
import {existsSync, mkdtempSync, readdirSync, readFileSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {delimiter, dirname, join} from 'node:path'
import {promisify} from 'node:util'

import {afterAll, beforeAll, describe, expect, it} from 'vitest'
import {broker} from '../helpers/live/shared_broker.ts'
import {clearState, namePrefix} from '../helpers/live/state.ts'
import {locateNodejs} from '../helpers/nodejs.ts'

const root = join(import.meta.dirname, '../..')
const run = promisify(execFile)
const npm = (...args: string[]) => run('npm', [...args, '--no-audit', '--no-fund'], {cwd: root})

describe('the package, installed globally', () => {
  const directory = mkdtempSync(join(tmpdir(), 'rmqctl-installed-'))
  let archive: string

  beforeAll(async () => {
    const {stdout} = await npm('pack', '--json', '--pack-destination', directory)
    const [{filename}] = JSON.parse(stdout) as [{filename: string}]
    archive = join(directory, filename)
    await npm('install', '--global', '--prefix', directory, archive)
  })
  afterAll(() => rmSync(directory, {recursive: true}))

  it('has its manual pages where `man` looks for them', () => {
    for (const page of ['man1/rmqctl.1', 'man1/rmqctl-list_queues.1', 'man5/rmqctl.toml.5'])
      expect(existsSync(join(directory, 'share/man', page)), page).toBe(true)
  })

  it('contains its licences and every file that its pages link to', () => {
    const installed = join(directory, 'lib/node_modules/rmqctl')
    const files = readdirSync(installed, {recursive: true, encoding: 'utf8'})
    expect(files).toEqual(expect.arrayContaining(['README.md', 'LICENSE', 'dist/THIRD_PARTY_LICENSES.txt']))
    for (const page of files.filter((file) => file.endsWith('.md') && !file.startsWith('node_modules'))) {
      const links = readFileSync(join(installed, page), 'utf8').match(/(?<=\]\(|src=")(?!https?:)[^)#"]+/g) ?? []
      const broken = links.filter((link) => !existsSync(join(installed, dirname(page), link)))
      expect(broken, page).toEqual([])
    }
  })

  it('runs under npx without being installed', async () => {
    const env = {...process.env, RMQCTL_URL: broker.url, npm_config_cache: join(directory, 'cache')}
    const argv = ['--yes', `--package=${archive}`, '--', 'rmqctl', '-q', 'list_vhosts']
    expect((await run('npx', argv, {env, cwd: directory})).stdout).toMatch(/^name\n/)
  })

  it.each(['bin/run.cjs', 'scripts/prepare.js'])('%s refuses Node.js 24 in one sentence', async (script) => {
    await expect(run(locateNodejs(24), [join(root, script), 'list_vhosts', '--dry-run'])).rejects.toMatchObject({
      code: 1,
      stdout: '',
      stderr: expect.stringMatching(/^rmqctl needs Node.js 26 or later, but this is v24\.[\d.]+\n$/),
    })
  })

  it('installs and runs the main commands on Node.js 26', async () => {
    await clearState(broker)
    // This selects both Node.js and the npm that ships with it.
    const PATH = [dirname(locateNodejs(26)), process.env.PATH].join(delimiter)
    const prefix = join(directory, 'strict')
    const installArgs = ['install', '--global', '--engine-strict', '--no-audit', '--prefix', prefix, archive]
    await run('npm', installArgs, {env: {...process.env, PATH}, cwd: directory})
    const options = {env: {PATH, XDG_CONFIG_HOME: '/nonexistent', RMQCTL_URL: broker.url}, cwd: directory}
    const rmqctl = async (...args: string[]) => (await run(join(prefix, 'bin/rmqctl'), args, options)).stdout
    const [vhost, user] = [`${namePrefix}_v`, `${namePrefix}_u`]

    expect((await run('node', ['--version'], options)).stdout).toMatch(/^v26\./)
    expect(await rmqctl('add_vhost', vhost)).toBe(`Adding vhost "${vhost}" ...\n`)
    expect(await rmqctl('-q', 'add_user', user, 's3cret')).toBe('')
    expect(await rmqctl('-q', 'set_permissions', '-p', vhost, user, '^a', '.*', '')).toBe('')
    expect(await rmqctl('-q', 'list_permissions', '-p', vhost)).toBe(
      `user\tconfigure\twrite\tread\n${user}\t^a\t.*\t\nguest\t.*\t.*\t.*\n`,
    )
    expect(await rmqctl('list_queues', '-p', vhost, '--formatter', 'json')).toBe('[\n]\n')
    expect(await rmqctl('authenticate_user', '-q', user, 's3cret')).toBe('Success\n')
    expect(await rmqctl('-s', 'list_users', '--formatter', 'csv')).toContain(`"${user}","[]"\n`)
    expect(await rmqctl('delete_user', user)).toBe(`Deleting user "${user}" ...\n`)
    await clearState(broker)
  })
})
