import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import {homedir, tmpdir} from 'node:os'
import {dirname, join} from 'node:path'

import {afterEach, beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'

import {installOnce} from '../../helpers/broker/cache.ts'
import {createDebianChroot} from '../../helpers/broker/chroot.ts'
import {InstallationNotFound, locateInstallation} from '../../helpers/broker/locate.ts'
import {getCacheDirectory, type Machine} from '../../helpers/broker/machine.ts'
import type {ClusterSettings} from '../../helpers/broker/plan.ts'
import type {BrokerVersion} from '../../helpers/broker/versions.ts'

let root: string
let machine: Machine
let logLines: string[]

beforeEach(({skip}) => {
  root = mkdtempSync(join(tmpdir(), 'rmqctl-locate-'))
  skip(process.platform === 'win32', 'the stand-ins for programs are shell scripts')
  logLines = []
  machine = {
    path: join(root, 'bin'),
    isRoot: false,
    osRelease: 'ID=debian\nVERSION_CODENAME=bookworm\n',
    packageDirectories: [join(root, 'packaged/sbin')],
    cacheDirectory: join(root, 'cache'),
  }
})

afterEach(() => rmSync(root, {recursive: true}))

/** Writes a stub for a program. It sees the programs of the system, which `locate` does not. */
function tool(name: string, script = 'exit 0') {
  mkdirSync(dirname(join(root, name)), {recursive: true})
  writeFileSync(join(root, name), `#!/bin/sh\nPATH=$PATH:/usr/bin:/bin\n${script}\n`, {mode: 0o755})
}

function rabbitmq(directory: string, version: string) {
  for (const name of ['bin/erl', 'bin/epmd', `${directory}/sbin/rabbitmq-server`, `${directory}/sbin/rabbitmq-env`])
    tool(name)
  mkdirSync(join(root, directory, `plugins/rabbit_common-${version}`), {recursive: true})
}

function micromamba() {
  const create = 'mkdir -p $4 $6/lib/rabbitmq/sbin $6/lib/rabbitmq/plugins/rabbit_common-${10#*=}'
  const record = `echo "$HOME $7 $8 $9 \${10}" >>${root}/log`
  tool('bin/micromamba', `${record}\n${create}\ntouch $6/lib/rabbitmq/sbin/rabbitmq-server`)
}

function apt(version = '3.10.8') {
  const needed = ['libc6', 'libsctp1', 'adduser', 'erlang-base', 'rabbitmq-server']
  tool(
    'bin/apt-get',
    `case "$*" in
      *--simulate*) printf 'Inst %s (1.0)\\n' ${needed.join(' ')};;
      *download*) shift 8; echo "$@" >>${root}/log; touch all.deb;;
    esac`,
  )
  tool('bin/dpkg-query', `printf 'installed libc6\\ninstalled erlang-base\\nconfig-files libsctp1\\n'`)
  tool(
    'bin/dpkg',
    `cd $3/ && mkdir -p usr/lib/x86_64-linux-gnu usr/lib/erlang/bin usr/lib/rabbitmq/bin
    mkdir -p usr/lib/rabbitmq/lib/rabbitmq_server-${version} && touch usr/lib/rabbitmq/bin/rabbitmq-server
    echo ROOTDIR=/usr/lib/erlang >usr/lib/erlang/bin/erl`,
  )
}

const recordLine = (line: string) => logLines.push(line)
const locateHere = (version?: BrokerVersion) => locateInstallation(recordLine, version, machine)
const toolsOf = (version?: BrokerVersion) => locateHere(version).launch(nodes()).tools[0]
const log = () => readFileSync(join(root, 'log'), 'utf8').trimEnd().split('\n')

const nodes = (size = 1) =>
  Array.from({length: size}, (_, i) => ({
    node: `rmqctl-x7f3-${i + 1}@localhost`,
    home: '/tmp/rmqctl-x7f3',
    directory: `/tmp/rmqctl-x7f3/rmqctl-x7f3-${i + 1}`,
    ports: {amqp: 1, management: 2, stream: 3, distribution: 4 + i, epmd: 9},
  })) as ClusterSettings

describe('RMQCTL_TEST_RABBITMQ', () => {
  it('comes before an installed broker, and serves only its own version', () => {
    rabbitmq('packaged', '4.2.5')
    rabbitmq('chosen', '4.5.1')
    machine.chosenDirectory = join(root, 'chosen')
    expect([undefined, '4.5.1', '4.2.5'].map((version) => locateHere(version).version)).toEqual([
      '4.5.1',
      '4.5.1',
      '4.2.5',
    ])
  })

  it('is not replaced by another broker if it names no installation', () => {
    rabbitmq('packaged', '4.2.5')
    machine.chosenDirectory = join(root, 'missing')
    expect(() => locateHere()).toThrow("RMQCTL_TEST_RABBITMQ must name a directory with RabbitMQ's sbin and plugins")
  })
})

describe('any version', () => {
  it('is the one on the PATH, before that of a package and any download', () => {
    micromamba()
    rabbitmq('packaged', '3.12.1')
    rabbitmq('own', '4.1.3')
    symlinkSync(join(root, 'own/sbin/rabbitmq-server'), join(root, 'bin/rabbitmq-server'))
    expect(locateHere().version).toBe('4.1.3')
    expect(logLines).toEqual([])
  })

  it('is that of a package if the PATH has only its wrapper', () => {
    rabbitmq('packaged', '3.12.1')
    tool('bin/rabbitmq-server')
    expect(toolsOf()?.bin).toBe(join(root, 'packaged/sbin'))
  })

  it('is downloaded once from conda-forge if the installed one is too old', () => {
    rabbitmq('packaged', '3.9.13')
    micromamba()
    apt()
    expect(locateHere().version).toBe('4.2.5')
    rmSync(join(root, 'bin/micromamba'))
    expect(locateHere().version).toBe('4.2.5')
    expect(log()).toEqual([
      `${machine.cacheDirectory}/conda-forge-rabbitmq-4.2.5@${process.pid}/root --override-channels -c conda-forge rabbitmq-server=4.2.5`,
    ])
    expect(logLines).toEqual([expect.stringContaining(join(root, 'cache'))])
  })

  it('is the package of the distribution, unpacked in the cache, if micromamba fails', () => {
    tool('bin/micromamba', 'exit 1')
    apt()
    const entry = join(root, 'cache/apt-rabbitmq-bookworm')
    expect(toolsOf()).toMatchObject({
      bin: join(entry, 'usr/lib/rabbitmq/bin'),
      env: {PATH: `${entry}/usr/bin:${machine.path}`, LD_LIBRARY_PATH: join(entry, 'usr/lib/x86_64-linux-gnu')},
    })
    expect(log()).toEqual(['libsctp1 erlang-base rabbitmq-server'])
    expect(readFileSync(join(entry, 'usr/lib/erlang/bin/erl'), 'utf8')).toContain(`ROOTDIR="${entry}@`)
    expect(readdirSync(machine.cacheDirectory).filter((name) => name.startsWith('conda'))).toEqual([])
  })

  it('comes from Docker last, on loopback, with a name to stop the container by', () => {
    tool('bin/docker', `echo "$@" >>${root}/log; [ $1 != image ]`)
    const {listenAddress, launch} = locateHere()
    const {plan, tools} = launch(nodes())
    expect(log()).toEqual(['version', expect.stringContaining('image inspect'), 'pull rabbitmq:4.2.5-management'])
    expect(logLines).toEqual(['Pulling the Docker image rabbitmq:4.2.5-management …'])
    expect(listenAddress).toBe('0.0.0.0')
    expect(plan.processes.map(({argv}) => argv.join(' '))).toEqual([
      'docker run --rm --name rmqctl-x7f3 --env RABBITMQ_NODENAME=rmqctl-x7f3-1@localhost' +
        ' --volume /tmp/rmqctl-x7f3/rmqctl-x7f3-1/rabbitmq.conf:/etc/rabbitmq/rabbitmq.conf' +
        ' --volume /tmp/rmqctl-x7f3/rmqctl-x7f3-1/advanced.config:/etc/rabbitmq/advanced.config' +
        ' --volume /tmp/rmqctl-x7f3/rmqctl-x7f3-1/enabled_plugins:/etc/rabbitmq/enabled_plugins' +
        ' --publish 127.0.0.1:1:1 --publish 127.0.0.1:2:2 --publish 127.0.0.1:3:3 rabbitmq:4.2.5-management',
    ])
    expect(plan.end?.argv.join(' ')).toBe('docker rm --force --volumes rmqctl-x7f3')
    expect(tools).toMatchObject([{prefix: ['docker', 'exec', '-i', 'rmqctl-x7f3', 'env'], bin: ''}])
  })

  it('runs, reaches and removes its container on the engine of DOCKER_HOST', () => {
    tool('bin/docker')
    vi.stubEnv('DOCKER_HOST', 'unix:///run/user/1000/docker.sock')
    onTestFinished(() => void vi.unstubAllEnvs())
    const {plan, tools} = locateHere().launch(nodes())
    for (const command of [...plan.processes, plan.end, ...tools])
      expect(command?.env).toMatchObject({DOCKER_HOST: 'unix:///run/user/1000/docker.sock'})
  })

  it('is an error of three lines, with the reason of each source, if there is none', () => {
    apt('3.9.13')
    tool('bin/docker', 'exit 1')
    const reasons =
      'rabbitmq-server is not installed; micromamba is not installed; found RabbitMQ 3.9.13; Docker is not running'
    expect(locateHere).toThrow(InstallationNotFound)
    expect(locateHere).toThrow(new RegExp(`^Cannot start RabbitMQ: ${reasons}.\nInstall .*\n.*npm run test:unit$`))
  })

  it('names a cache that cannot be written as the reason', () => {
    micromamba()
    machine.cacheDirectory = '/dev/null/cache'
    expect(locateHere).toThrow(InstallationNotFound)
    expect(locateHere).toThrow("ENOTDIR: not a directory, mkdir '/dev/null/cache'")
  })
})

describe('a version of the matrix', () => {
  it('is the installed one only if that is the same version', () => {
    rabbitmq('packaged', '3.10.8')
    micromamba()
    expect(toolsOf('3.10.8')?.bin).toBe(join(root, 'packaged/sbin'))
    expect(locateHere('3.13.7').version).toBe('3.13.7')
  })

  it('is the package of the distribution only on the Debian suite that has it', () => {
    apt()
    expect(() => locateHere('4.0.5')).toThrow(
      /no tree of Debian trixie.*\nInstall it with: npm run test:setup -- 4.0.5$/,
    )
    expect(logLines).toEqual([])
    expect(locateHere('3.10.8').version).toBe('3.10.8')
  })

  it('comes from Docker if there is no other source', () => {
    tool('bin/docker')
    expect(locateHere('4.0.5').launch(nodes()).plan.processes[0]?.argv.at(-1)).toBe('rabbitmq:4.0.5-management')
  })
})

describe('a cluster', () => {
  it('has one epmd, and nodes that differ in name, directory and port', () => {
    rabbitmq('packaged', '3.12.1')
    const {plan, tools} = locateHere().launch(nodes(2))
    const server = join(root, 'packaged/sbin/rabbitmq-server')
    expect(plan.processes.map(({argv, port}) => [argv.join(' '), port])).toEqual([
      ['epmd -address 127.0.0.1 -port 9', 9],
      [server, undefined],
      [server, undefined],
    ])
    const facts = ['HOME', 'ERL_EPMD_PORT', 'RABBITMQ_NODENAME', 'RABBITMQ_DIST_PORT', 'RABBITMQ_MNESIA_BASE']
    expect(tools.map(({env}) => facts.map((name) => env[name]))).toEqual([
      ['/tmp/rmqctl-x7f3', '9', 'rmqctl-x7f3-1@localhost', '4', '/tmp/rmqctl-x7f3/rmqctl-x7f3-1/mnesia'],
      ['/tmp/rmqctl-x7f3', '9', 'rmqctl-x7f3-2@localhost', '5', '/tmp/rmqctl-x7f3/rmqctl-x7f3-2/mnesia'],
    ])
    expect(plan.processes.slice(1).map(({env}) => env)).toEqual(tools.map(({env}) => env))
  })
})

describe('a Debian chroot', () => {
  const made = 'usr/lib/rabbitmq/lib/rabbitmq_server'
  const debootstrap = (script: string) => tool('bin/debootstrap', `echo "$1 $2 $3" >>${root}/log\n${script}`)

  beforeEach(() => {
    machine.isRoot = true
    tool('bin/unshare', 'shift; case "$*" in "mount --bind /dev /dev") exit 0;; esac; exec "$@"')
    tool('bin/chroot')
    debootstrap(`mkdir -p $4/${made}-4.0.5`)
  })

  function install(suite = 'trixie', version = '4.0.5') {
    createDebianChroot(suite, recordLine, machine)
    return locateHere(version)
  }

  it('is installed once, in the cache, and entered by every process and tool', () => {
    const tree = join(root, 'cache/debian-trixie')
    install()
    const {plan, tools} = install().launch(nodes())
    expect(logLines).toEqual([expect.stringContaining(tree)])
    expect(log()).toEqual(['--variant=minbase --include=rabbitmq-server trixie'])

    const enter = ['unshare', '--mount', 'sh', '-c', expect.stringContaining('exec chroot'), tree, tmpdir()]
    expect(plan.processes.map(({argv}) => argv)).toEqual([
      [...enter, 'epmd', '-address', '127.0.0.1', '-port', '9'],
      [...enter, '/usr/lib/rabbitmq/bin/rabbitmq-server'],
    ])
    expect(tools).toMatchObject([{prefix: [...enter, 'env'], bin: '/usr/lib/rabbitmq/bin'}])
  })

  it.each([
    {message: 'needs root', prepare: () => (machine.isRoot = false)},
    {message: 'unshare is not installed', prepare: () => rmSync(join(root, 'bin/unshare'))},
    {message: 'does not let root mount', prepare: () => tool('bin/unshare', 'exit 1')},
    {message: 'debootstrap failed', prepare: () => debootstrap('exit 1')},
    {message: 'has no RabbitMQ', prepare: () => debootstrap('')},
    {message: 'found RabbitMQ 4.0.51', prepare: () => debootstrap(`mkdir -p $4/${made}-4.0.51`)},
  ])('explains why it cannot be used: $message', ({message, prepare}) => {
    prepare()
    expect(install).toThrow(message)
  })

  it('may have any patch version if its Debian suite moves on, but of the same series', () => {
    const in43 = (version: string) => () => {
      debootstrap(`mkdir -p $4/${made}-${version}`)
      rmSync(machine.cacheDirectory, {recursive: true, force: true})
      return install('sid', '4.3')
    }
    for (const version of ['4.3.6', '4.3.12']) expect(in43(version)().version).toBe(version)
    for (const version of ['4.4.0', '4.30.1', '5.0.0']) expect(in43(version)).toThrow(`found RabbitMQ ${version};`)
  })
})

describe('an entry of the cache', () => {
  const entry = () => join(root, 'cache/thing')
  const fill = (text: string) => (directory: string) => writeFileSync(join(directory, 'file'), text)
  const content = () => readFileSync(join(entry(), 'file'), 'utf8')

  it('is installed again after a run that was killed, whose files are removed', () => {
    const [killedEntry, runningEntry] = [`${entry()}@${2 ** 22 + 1}`, `${entry()}@${process.ppid}`]
    for (const directory of [killedEntry, runningEntry]) mkdirSync(directory, {recursive: true})
    installOnce(entry(), fill('new'))
    expect(content()).toBe('new')
    expect([killedEntry, runningEntry].map(existsSync)).toEqual([false, true])
  })

  it('is refused before the download if its path has a space', () => {
    const install = () => installOnce(join(root, 'my cache/thing'), () => expect.unreachable())
    expect(install).toThrow('has a space, so set XDG_CACHE_HOME')
  })

  it('is that of another run that installed it meanwhile', () => {
    installOnce(entry(), (directory) => {
      mkdirSync(entry())
      fill('first')(entry())
      fill('second')(directory)
    })
    expect(content()).toBe('first')
    expect(readdirSync(machine.cacheDirectory)).toEqual(['thing'])
  })
})

it('downloads are stored below XDG_CACHE_HOME if that is an absolute path', () => {
  expect(getCacheDirectory({XDG_CACHE_HOME: '/var/cache/me'})).toBe('/var/cache/me/rmqctl')
  for (const env of [{}, {XDG_CACHE_HOME: ''}, {XDG_CACHE_HOME: 'here'}]) {
    expect(getCacheDirectory(env)).toBe(join(homedir(), '.cache/rmqctl'))
  }
})
