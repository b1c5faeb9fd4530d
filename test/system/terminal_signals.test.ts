// @versions 3.10.8

import {execFileSync} from 'node:child_process'

import {describe, expect, it} from 'vitest'

import {program} from '../helpers/paths.ts'

// These tests need Python, which can give a program a separate terminal.
const env = {PATH: process.env.PATH, XDG_CONFIG_HOME: '/nonexistent', TERM: 'dumb'}

describe('an interruption at a terminal', () => {
  /** Runs rmqctl in a separate terminal, and prints the terminal's settings afterwards. */
  const terminal = String.raw`
import os, pty, signal, subprocess, sys, termios, time
kind, *argv = sys.argv[1:]
leader, follower = pty.openpty()
before = termios.tcgetattr(follower)
child = subprocess.Popen(argv, stdin=follower, stdout=follower, stderr=follower, start_new_session=True,
  preexec_fn=lambda: __import__('fcntl').ioctl(0, termios.TIOCSCTTY, 0))
screen = b''
while not screen.endswith(b': '): screen += os.read(leader, 1024)
assert not termios.tcgetattr(follower)[3] & termios.ECHO
if kind == 'key': os.write(leader, b'\x03')
else: child.send_signal(getattr(signal, kind))
code = child.wait()
print(code, termios.tcgetattr(follower)[3] == before[3])
`
  for (const [kind, code] of [
    ['key', -2],
    ['SIGINT', -2],
    ['SIGTERM', -15],
    ['SIGHUP', -1],
  ] as const) {
    it(`restores echo after a password prompt and ${kind}`, () => {
      const argv = [process.execPath, program, 'list_users', '--username', 'alice', '--url', 'http://127.0.0.1:1']
      const text = execFileSync('python3', ['-c', terminal, kind, ...argv], {env, encoding: 'utf8', timeout: 50_000})
      expect(text).toBe(`${code} True\n`)
    })
  }
})

describe('the terminal of --via', () => {
  /**
   * Types in a terminal after each expected text, and prints the whole screen and the exit code. The terminal must keep text
   * that was written just before Ctrl-C.
   */
  const ptyDriver = `
import fcntl, json, os, pty, subprocess, sys, termios
*keys, argv = json.loads(sys.argv[1])
leader, follower = pty.openpty()
modes = termios.tcgetattr(follower)
modes[3] |= termios.NOFLSH
termios.tcsetattr(follower, termios.TCSANOW, modes)
child = subprocess.Popen(argv, stdin=follower, stdout=follower, stderr=follower, start_new_session=True,
  preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))
os.close(follower)
screen = b''
def read():
  try: return os.read(leader, 1024)
  except OSError: return b''
for awaited, key in keys:
  while awaited.encode() not in screen: screen += read()
  os.write(leader, key.encode())
while more := read(): screen += more
sys.stdout.write(screen.decode() + str(child.wait()))
`
  const type = (keys: Array<[awaited: string, key: string]>, via: string) => {
    const argv = [process.execPath, program, 'diagnostics', 'remote_shell', '--via', via]
    return execFileSync('python3', ['-c', ptyDriver, JSON.stringify([...keys, argv])], {
      env: {PATH: process.env.PATH, XDG_CONFIG_HOME: '/nonexistent'},
      encoding: 'utf8',
      timeout: 50_000,
    })
  }

  it('is controlled by the child process, which handles Ctrl-C', () => {
    const script =
      'trap "echo caught" INT; test -t 0 && test -t 1 && test -t 2 && echo ready; read a; read b; echo "<$a$b>"; exit 7'
    const screen = type(
      [
        ['ready', '\x03'],
        ['caught', 'one\n'],
        ['one', 'two\n'],
      ],
      `bash -c '${script}' --`,
    )
    expect(screen.replaceAll('\r', '').split('\n').at(-1)).toBe('7')
    expect(screen).toContain('<onetwo>')
  })

  it('sends each key to the program as it is typed, also Ctrl-C', () => {
    const script = 'stty raw -echo; echo ready; head -c 3 | od -An -tx1; stty sane'
    expect(type([['ready', 'a\x03z']], `sh -c '${script}' --`)).toMatch(/ 61 03 7a\s+0$/)
  })
})
