import {writeFileSync} from 'node:fs'
import {join} from 'node:path'

import type {Broker} from '../../test/helpers/broker/index.ts'
import {type Timing, timeCommands} from './hyperfine.ts'
import {buildEnv, builds, formatAuthorization, undiciPath} from './subjects.ts'
import {formatAsMs, formatRatio, formatTable} from './table.ts'

/** The states of the compile cache, each with the shell command that restores it before a run. */
const cacheStates: Record<string, string> = {
  'First run, without a cache': 'rm -rf "$0"',
  'Second run, which fills the cache': 'rm -rf "$0" && mkdir -p -m 700 "$0/rmqctl/compiled"',
  'Later runs': 'true',
}

/** Measures `list_users` in each state of the compile cache, against a script that sends the same request. */
export function measureStartup(broker: Broker, nodePath: string): string {
  const commands: Record<string, string[]> = {script: ['env', nodePath, writeScript(broker)]}
  const prepare: Record<string, string[]> = {}
  for (const [index, [state, shellCommand]] of Object.entries(cacheStates).entries())
    for (const build of builds) {
      const cacheHome = join(broker.directory, `cache${index}`)
      commands[state + build] = ['env', `XDG_CACHE_HOME=${cacheHome}`, nodePath, build, 'list_users']
      prepare[state + build] = ['sh', '-c', shellCommand, cacheHome]
    }
  const timings = timeCommands(commands, {runs: 40, env: buildEnv(broker.url, broker.directory), prepare})
  const getSeconds = (name: string) => (timings[name] as Timing).median
  const rows = Object.keys(cacheStates).map((state) => {
    const seconds = builds.map((build) => getSeconds(state + build))
    const ratios = seconds.map((value) => formatRatio(value, getSeconds('script')))
    return [state, seconds.map(formatAsMs).join(' → '), formatAsMs(getSeconds('script')), ratios.join(' → ')]
  })
  return formatTable(['`list_users`', 'rmqctl', 'Script', 'rmqctl : script'], rows)
}

function writeScript(broker: Broker): string {
  const file = join(broker.directory, 'list_users.cjs')
  writeFileSync(
    file,
    `const {request} = require(${JSON.stringify(undiciPath)})
async function main() {
  const headers = {authorization: '${formatAuthorization(broker)}'}
  const {statusCode, body} = await request('${broker.url}/api/users?columns=name%2Ctags', {headers})
  if (statusCode !== 200) throw new Error('The broker returned ' + statusCode + '.')
  const users = await body.json()
  const lines = users.map(({name, tags}) => name + '\\t' + tags + '\\n')
  process.stdout.write(lines.join(''))
}
main()
`,
  )
  return file
}
