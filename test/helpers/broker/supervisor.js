// Supervises the processes of one broker. When stdin closes, it kills them and removes their data directory. The parent
// process holds the other end of stdin, so this also happens if the parent is killed. To restart a node, the parent
// writes its command as a line of JSON.
import {spawn, spawnSync} from 'node:child_process'
import {once} from 'node:events'
import {openSync, readFileSync, rmSync} from 'node:fs'
import {connect} from 'node:net'
import {join} from 'node:path'
import {createInterface} from 'node:readline'
import {setTimeout as sleep} from 'node:timers/promises'

const directory = process.argv[2]
/** @type {import('./plan.ts').Plan} */
const plan = JSON.parse(readFileSync(join(directory, 'plan.json'), 'utf8'))
const output = openSync(join(directory, 'output.log'), 'a')
const children = []
let isShuttingDown = false

async function listens(port) {
  const socket = connect(port, '127.0.0.1')
  const open = await once(socket, 'connect').then(
    () => true,
    () => false,
  )
  socket.destroy()
  return open
}

function start({argv: [command, ...args], env}) {
  // Each process gets its own session, so that Ctrl-C in a terminal does not reach it, and a wrapper script can be killed
  // with it.
  const child = spawn(command, args, {cwd: directory, env, detached: true, stdio: ['ignore', output, output]})
  const exited = new Promise((resolve) => {
    child.on('error', resolve).on('exit', resolve)
  })
  children.push({child, exited})
  // This stays pending while the process runs, and never rejects.
  void exited.then((how) => {
    if (!isShuttingDown)
      process.stdout.write(`${command} ended: ${how instanceof Error ? how.message : `exit code ${how}`}\n`)
  })
  return child
}

function kill(child) {
  try {
    process.kill(-child.pid, 'SIGKILL')
  } catch {
    // The process has already ended.
  }
}

async function end() {
  if (isShuttingDown) return
  isShuttingDown = true
  if (plan.end)
    spawnSync(plan.end.argv[0], plan.end.argv.slice(1), {env: plan.end.env, stdio: ['ignore', output, output]})
  for (const {child} of children) if (child.pid) kill(child)
  await Promise.all(children.map(({exited}) => exited))
  rmSync(directory, {recursive: true, force: true, maxRetries: 10})
  process.exit()
}

process.stdout.on('error', () => {})
process.stdin.on('end', end).on('error', end)
createInterface({input: process.stdin})
  .on('line', (line) => start(JSON.parse(line)))
  .on('error', end)
for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM']) process.on(signal, end)

for (const step of plan.processes) {
  if (isShuttingDown) break
  const child = start(step)
  while (step.port && !isShuttingDown && child.pid && child.exitCode === null && !(await listens(step.port)))
    await sleep(20)
}
