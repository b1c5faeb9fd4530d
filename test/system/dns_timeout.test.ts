// @versions 3.10.8

import {spawn, spawnSync} from 'node:child_process'
import {createSocket} from 'node:dgram'
import {once} from 'node:events'
import {text} from 'node:stream/consumers'

import {expect, it, onTestFinished} from 'vitest'

import {program} from '../helpers/paths.ts'
import {writeTemporaryFile} from '../helpers/stub_broker.ts'

/** Only in its own mount namespace can a process get another /etc/resolv.conf, and only root can create one. */
const canMount = spawnSync('unshare', ['-m', 'true']).status === 0

it.runIf(canMount)(
  'the timeout terminates the process when the name servers do not respond',
  {timeout: 100_000},
  async () => {
    const nameServer = createSocket('udp4')
    onTestFinished(() => void nameServer.close())
    await once(nameServer.bind(53, '127.0.0.9'), 'listening')
    // With one name server, the lookup fails at the same moment as the timeout expires, and either can be reported.
    const nameServers = 'nameserver 127.0.0.9\n'.repeat(3)
    // With these options, the lookup would take minutes: longer than the test may.
    const file = writeTemporaryFile('resolv.conf', `${nameServers}options timeout:30 attempts:5\n`)
    const mount = `mount --bind ${file} /etc/resolv.conf && exec "$@"`
    const command = [process.execPath, program, 'list_users', '-t', '1', '--url', 'http://mq.example']
    const env = {PATH: process.env.PATH, XDG_CONFIG_HOME: '/nonexistent', RMQCTL_PASSWORD: 's3cret'}

    const child = spawn('unshare', ['-m', 'sh', '-c', mount, 'sh', ...command], {
      env,
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    onTestFinished(() => void child.kill('SIGKILL'))
    const [stderr, [exitCode]] = await Promise.all([text(child.stderr), once(child, 'close')])

    expect(exitCode).toBe(75)
    expect(stderr).toMatch(/timed out\. Timeout value used: 1\n$/)
  },
)
