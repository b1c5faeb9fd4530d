// @versions 4.2.5

import {spawn} from 'node:child_process'
import {createHash, randomUUID} from 'node:crypto'
import {once} from 'node:events'
import {chmodSync, cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync} from 'node:fs'
import {createServer, type RequestListener} from 'node:http'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {text} from 'node:stream/consumers'

import {afterAll, beforeAll, describe, expect, it, onTestFinished} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {copyFreshDebianRoot, inChroot} from '../helpers/broker/chroot.ts'
import {detectMachine} from '../helpers/broker/machine.ts'
import type {Argv} from '../helpers/broker/plan.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {root} from '../helpers/paths.ts'
import {Servers} from '../helpers/servers.ts'

const machine = detectMachine()
const {version} = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
// It has the same path in a chroot.
const directory = mkdtempSync(join(tmpdir(), 'rmqctl-packages-'))
const assets = join(directory, 'assets')
const npmTarball = `rmqctl-${version}.tgz`
const platform = `rmqctl-${version}-linux-${process.arch}`
const deb = `rmqctl_${version}_${process.arch === 'x64' ? 'amd64' : process.arch}.deb`

function start([program, ...args]: Argv, env: NodeJS.ProcessEnv, cwd = directory) {
  const child = spawn(program, args, {cwd, env, stdio: ['ignore', 'pipe', 'pipe']})
  const outcome = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]).then(
    ([stdout, stderr, [exitCode, signal]]) => ({stdout, stderr, exitCode, signal}),
  )
  return {child, outcome}
}

/** Returns the stdout of a process that must succeed. */
async function succeed({outcome}: ReturnType<typeof start>): Promise<string> {
  const {exitCode, stdout, stderr} = await outcome
  expect(exitCode, stdout + stderr).toBe(0)
  return stdout
}

const onHost = (script: string, cwd = assets) => succeed(start(['sh', '-ec', script], process.env, cwd))

/** A new Debian system without Node.js, with the user `alice`. */
class Debian {
  readonly #root = join(directory, randomUUID())
  readonly #env = {PATH: '/usr/local/bin:/usr/sbin:/usr/bin', DEBIAN_FRONTEND: 'noninteractive', RMQCTL_URL: broker.url}

  constructor() {
    copyFreshDebianRoot(this.#root, machine)
  }

  asRoot = (script: string) => succeed(start([...inChroot(this.#root), 'bash', '-ec', script], this.#env))

  startAsUser(script: string) {
    const user = ['setpriv', '--reuid=alice', '--regid=alice', '--clear-groups']
    const argv: Argv = [...inChroot(this.#root), ...user, 'bash', '-ec', `cd; ${script}`]
    return start(argv, {...this.#env, HOME: '/home/alice'})
  }

  asUser = (script: string) => succeed(this.startAsUser(script))
  install = (name: string) => this.asRoot(`apt-get install --yes --no-install-recommends ${name}`)
}

/**
 * Provisions a virtual host and moves a message as a script would, and checks the result directly on the broker.
 *
 * @param rabbitmqctl runs the commands that rabbitmqctl has
 */
async function runMainJob(runScript: (script: string) => Promise<string>, rmqctl: string, rabbitmqctl = rmqctl) {
  expect(await runScript(`${rmqctl} help exit-codes`)).toMatch(/^Exit codes\n-/)
  const name = `package-${randomUUID()}`
  onTestFinished(async () => {
    for (const kind of ['vhosts', 'users']) await callApi(broker, 'DELETE', `/${kind}/${name}`)
  })
  const stdout = await runScript(`
    exec 2>&1
    ctl() { ${rabbitmqctl} -s "$@"; }
    ctl add_vhost ${name}
    ctl add_user ${name} hunter2
    ctl set_permissions -p ${name} ${name} '^a b' '^"$b' ''
    ctl set_permissions -p ${name} ${broker.username} '.*' '.*' '.*'
    ctl set_policy -p ${name} a/b '^jobs$' '{"max-length": 7}'
    ${rmqctl} declare_queue -p ${name} jobs
    echo '{rmqctl: {vhost: ${name}}, queues: [{name: archive}]}' > ${name}.yaml
    ${rmqctl} apply ${name}.yaml
    printf Hello | ${rmqctl} publish_message -p ${name} --routing-key jobs -
    ${rmqctl} move_messages -p ${name} jobs archive
    ctl list_queues -p ${name} name messages`)
  expect(stdout).toMatch(/^archive\t1\njobs\t0\n$/m)
  const get = async (path: string) => (await callApi(broker, 'GET', path)).body
  expect(await get(`/permissions/${name}/${name}`)).toMatchObject({configure: '^a b', write: '^"$b', read: ''})
  expect(await get(`/policies/${name}/a%2Fb`)).toMatchObject({definition: {'max-length': 7}})
  const request = {count: 9, ackmode: 'ack_requeue_false', encoding: 'auto'}
  expect((await callApi(broker, 'POST', `/queues/${name}/archive/get`, request)).body).toMatchObject([
    {payload: 'Hello'},
  ])
}

async function startServer(listener: RequestListener): Promise<string> {
  const servers = new Servers()
  onTestFinished(() => servers.close())
  return `http://127.0.0.1:${await servers.listen(createServer(listener))}`
}

beforeAll(async () => {
  chmodSync(directory, 0o755)
  // The modes in the packages must not depend on the umask.
  await onHost(`umask 077; npm run package -- --local --output ${assets}; chmod -R a+rX ${assets}`, root)
}, 900_000)
afterAll(() => rmSync(directory, {recursive: true}))

describe('npm run package', () => {
  it('writes a checksum for every asset', async () => {
    const files = [npmTarball, deb, `${platform}.tar.gz`, `${platform}.cdx.json`, `rmqctl-${version}.cdx.json`]
    expect(readdirSync(assets).sort()).toEqual([...files, 'SHA256SUMS'].sort())
    const checked = await onHost('sha256sum --check SHA256SUMS')
    expect(checked.match(/^.*(?=: OK$)/gm)?.sort()).toEqual(files.sort())
  })

  // lintian needs several minutes on a busy machine.
  it('builds a Debian package without lintian errors', {timeout: 900_000}, async () => {
    expect(await onHost(`lintian --fail-on error ${deb}`)).not.toMatch(/^E:/m)
  })

  it.each([
    [
      'the packaging tools are not cached',
      `npm_config_cache=${directory}/cache`,
      'the packaging tools cannot be downloaded',
    ],
    ['only Node.js is missing', '', 'Node.js cannot be downloaded'],
  ])('ends with one sentence if it is offline and %s', async (_, variable, sentence) => {
    const script = `${variable} npm_config_offline=true unshare --net npm run --silent package -- --output ${directory}/none`
    const {exitCode, stderr} = await start(['sh', '-c', script], process.env, root).outcome
    expect(exitCode).toBe(1)
    expect(stderr).toMatch(new RegExp(`^(.* …\\n)+Error: ${sentence} .*\\n$`))
  })

  it('ends with one sentence if Node.js has no licence file', async () => {
    const node = join(directory, 'bare/bin/node')
    cpSync(process.execPath, node)
    expect(await start([node, 'scripts/package.ts'], process.env, root).outcome).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(/^Error: this Node.js has no licence file .*\n$/),
    })
  })

  it('lists the bundled packages in the SBOMs, and Node.js where it is included', () => {
    const readComponents = (name: string): {name: string; version: string}[] =>
      JSON.parse(readFileSync(join(assets, `${name}.cdx.json`), 'utf8')).components
    const components = readComponents(`rmqctl-${version}`)
    const bundled = readFileSync(join(root, 'dist/THIRD_PARTY_LICENSES.txt'), 'utf8').match(/^\S+ [\d.]+(?= \()/gm)
    expect(components.map(({name, version}) => `${name} ${version}`)).toEqual(
      expect.arrayContaining([...(bundled ?? [''])]),
    )
    expect(components.filter(({name}) => ['node', 'vitest'].includes(name))).toEqual([])
    const hashes = [{content: createHash('sha256').update(readFileSync(process.execPath)).digest('hex')}]
    const node = {name: 'node', version: process.versions.node, hashes}
    expect(readComponents(platform)).toMatchObject([...components, node])
  })

  it.each([`dpkg-deb --contents ${deb}`, `tar -tvf ${platform}.tar.gz`])(
    'packs files that everyone can read and only root can write, without node_modules: %s',
    async (command) => {
      const entries = (await onHost(command)).trim().split('\n')
      const isRegular = (entry: string) => /^(-rw-r--r--|[d-]rwxr-xr-x|l\S+) root\/root /.test(entry)
      expect(entries.filter((entry) => !isRegular(entry) || entry.includes('node_modules'))).toEqual([])
    },
  )
})

describe('the Debian package', () => {
  let debian: Debian

  beforeAll(async () => {
    debian = new Debian()
    await debian.install(join(assets, deb))
    await debian.asRoot('ln -s /usr/bin/rmqctl /usr/local/bin/rabbitmqctl')
  }, 900_000)

  it('runs the main job without Node.js on the system', async () => {
    expect(await debian.asUser('id -un; type -P node nodejs || true')).toBe('alice\n')
    await runMainJob(debian.asUser, 'rmqctl')
  })

  it('runs the main job through a link named rabbitmqctl', () => runMainJob(debian.asUser, 'rmqctl', 'rabbitmqctl'))

  it.each([
    ['rabbitmqctl', 'help list_users', /^rabbitmqctl .*list_users/m],
    ['rabbitmq-diagnostics', 'check_alarms', /reported no alarms/],
    ['rabbitmqadmin', '--help', /rabbitmqadmin \[options\] subcommand/],
  ])('acts as %s through a link of that name', async (tool, args, expected) => {
    expect(await debian.asUser(`ln -s /usr/bin/rmqctl ${tool}; ./${tool} ${args}`)).toMatch(expected)
  })

  it('installs manual pages and licences', async () => {
    const pages = await debian.asUser('man -w rmqctl rmqctl-list_queues rmqctl.toml')
    expect(pages.match(/man\d/g)).toEqual(['man1', 'man1', 'man5'])
    expect(await debian.asUser('man rmqctl')).toContain('SYNOPSIS')
    const copyright = await debian.asUser('cat /usr/share/doc/rmqctl/copyright')
    for (const part of ['the rmqctl authors', 'undici contains llhttp', 'Node.js is licensed for use as follows'])
      expect(copyright).toContain(part)
  })

  it('installs the guides where the manual page says, with the files that README links to', async () => {
    expect(await debian.asUser('MANWIDTH=500 man rmqctl')).toContain('/usr/share/doc/rmqctl/docs')
    const listTargets = String.raw`grep -oP '\]\(\K[^):#]+(?=[)#])' README.md`
    expect(await debian.asUser(`cd /usr/share/doc/rmqctl && ls -L $(${listTargets})`)).toContain('SECURITY.md')
  })

  it.each([
    [
      'bash',
      `. /usr/share/bash-completion/bash_completion; _completion_loader rmqctl || true
      COMP_LINE='rmqctl list_vhosts' COMP_POINT=17 _rmqctl rmqctl list_vhost; echo "\${COMPREPLY[@]}"`,
      /list_vhosts/,
    ],
    ['zsh', `zsh -c 'autoload -Uz compinit; compinit -D; echo $_comps[rmqctl]'`, /^_rmqctl\n$/],
    ['fish', `fish -c 'complete --do-complete "rmqctl list_vhost"'`, /list_vhosts/],
  ])('installs completion where %s finds it', async (_, script, expected) => {
    expect(await debian.asUser(script)).toMatch(expected)
  })

  it('starts itself again to fetch completions from a slow broker', async () => {
    let requestCount = 0
    const url = await startServer((_, response) => {
      if (requestCount++ > 0)
        response.writeHead(200, {'content-type': 'application/json', vary: 'origin'}).end('[{"name": "slow"}]')
    })
    // After the first timeout, only the background process sends requests.
    await expect.poll(() => debian.asUser(`RMQCTL_URL=${url} rmqctl __complete delete_vhost s`)).toContain('slow')
  })

  it.each([
    ['no_such_command', 64],
    ['--password hunter2 list_users', 77],
  ])('passes on the exit code of %s', async (args, exitCode) => {
    expect(await debian.startAsUser(`rmqctl ${args}`).outcome).toMatchObject({exitCode})
  })

  it.each(['SIGINT', 'SIGTERM'] as const)('ends with %s, and leaves no process', async (signal) => {
    const url = await startServer(() => child.kill(signal))
    const {child, outcome} = debian.startAsUser(`exec rmqctl --url ${url} list_users`)
    // A process that is left would report the timeout.
    expect(await outcome).toMatchObject({signal, stderr: ''})
  })

  it("runs nothing from the user's data directory or PATH, and prints no arguments with DEBUG=*", async () => {
    const script = `
      for file in .local/share/{rmqctl/client/bin/rmqctl,oclif/node/node-custom} planted/{node,readlink}; do
        install -D /usr/bin/false $file
      done
      DEBUG='*' PATH=~/planted /usr/bin/rmqctl --password hunter2 version 2>&1`
    const output = await debian.asUser(script)
    expect(output).toContain(version)
    expect(output).not.toContain('hunter2')
  })

  it('leaves no file behind when it is removed', async () => {
    const system = new Debian()
    await system.install('libatomic1')
    const listFiles = () => system.asRoot('find /etc /usr /opt | sort')
    const before = await listFiles()
    await system.install(join(assets, deb))
    await system.asRoot('dpkg --verify rmqctl | (! grep .); rmqctl list_users; apt-get remove --yes rmqctl')
    expect(await listFiles()).toBe(before)
  })

  it.each([
    ['before', [join(assets, deb), 'rabbitmq-server']],
    ['after', ['rabbitmq-server', join(assets, deb)]],
  ])('can be installed %s rabbitmq-server, whose tools it does not shadow', async (_, packages) => {
    const system = new Debian()
    for (const name of packages) await system.install(name)
    const owners = await system.asRoot(
      'dpkg --search $(type -aP rabbitmqctl rabbitmq-diagnostics rabbitmqadmin rmqctl)',
    )
    expect(owners.match(/^[\w-]+/gm)).toEqual(['rabbitmq-server', 'rabbitmq-server', 'rabbitmq-server', 'rmqctl'])
    expect(await system.asUser('rmqctl -s list_users')).toContain(broker.username)
  })
})

describe('the tarball with Node.js', () => {
  const rmqctl = "'my tools/rmqctl/bin/rmqctl'"
  let debian: Debian

  beforeAll(async () => {
    debian = new Debian()
    await debian.install('libatomic1')
    await debian.asUser(`mkdir 'my tools' 'my links'; tar -xzf ${assets}/${platform}.tar.gz -C 'my tools'`)
  }, 900_000)

  it('runs the main job from a path with a space', () => runMainJob(debian.asUser, rmqctl))

  it('acts as rabbitmqctl through a relative link', async () => {
    await debian.asUser("ln -s '../my tools/rmqctl/bin/rmqctl' 'my links/rabbitmqctl'")
    const program = 'PATH="$HOME/my links" rabbitmqctl'
    expect(await debian.asUser(`${program} help list_users`)).toMatch(/^rabbitmqctl .*list_users/m)
    expect(await debian.asUser(`${program} completion bash`)).toContain('complete -F _rabbitmqctl rabbitmqctl')
    await runMainJob(debian.asUser, rmqctl, program)
  })

  it('contains manual pages, completion and the licence of Node.js', async () => {
    const script = "cd 'my tools/rmqctl'; man -M share/man -w rmqctl; ls LICENSE.nodejs share/*/*completions*/*rmqctl*"
    expect((await debian.asUser(script)).trim().split('\n')).toHaveLength(5)
  })
})

it('the npm tarball installs and runs the main job', async () => {
  const prefix = join(directory, 'npm')
  mkdirSync(prefix)
  await onHost(`npm install --global --engine-strict --no-audit --prefix ${prefix} ./${npmTarball}`)
  expect(readdirSync(join(prefix, 'share/man/man1'))).toContain('rmqctl-list_queues.1')
  const env = {PATH: process.env.PATH, HOME: prefix, RMQCTL_URL: broker.url}
  await runMainJob((script) => succeed(start(['bash', '-ec', script], env, prefix)), 'bin/rmqctl')
})
