import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, beforeAll, beforeEach} from 'vitest'

import type {Broker, Cluster, StartOptions} from '../broker/index.ts'
import {startNodes} from './dedicated_brokers.ts'
import {sendRequest} from './requests.ts'
import {asRmqctl, runRmqctl} from './tools.ts'

export let clusters: Cluster[] = []
/** The old cluster, running the version under test. */
export let blue: Broker
/** The new cluster, running the latest version. */
export let green: Broker
/** The config file with the profiles `blue` and `green`. */
export let configPath: string

/** Registers the hooks that start both clusters for a test file, and empty them before each test. */
export function useClusters(blueOptions: Pick<StartOptions, 'plugins' | 'config'> = {}): void {
  const directory = mkdtempSync(join(tmpdir(), 'migrate-'))
  configPath = join(directory, 'config.toml')
  beforeAll(async () => {
    clusters = await Promise.all([startNodes(1, blueOptions), startNodes(1, {version: '4.3'})])
    ;[blue, green] = clusters.map(({nodes}) => nodes[0]) as [Broker, Broker]
    const formatProfile = (name: string, {url, username, password}: Broker) =>
      `[${name}]\nurl = ${JSON.stringify(url)}\nusername = "${username}"\npassword = "${password}"\n`
    writeFileSync(configPath, formatProfile('blue', blue) + formatProfile('green', green), {mode: 0o600})
  })
  afterAll(async () => {
    await Promise.all(clusters.map((cluster) => cluster.stop()))
    rmSync(directory, {recursive: true})
  })
  // An unfinished migration from one test would prevent the next one from finishing.
  beforeEach(async () => {
    for (const broker of [green, blue])
      for (const {name} of await sendRequest(broker, 'GET', '/vhosts?columns=name'))
        if (name !== '/') await sendRequest(broker, 'DELETE', `/vhosts/${encodeURIComponent(name)}`)
  })
}

export async function runMigrate(...migrateArgs: string[]) {
  const args = ['--config', configPath, 'migrate', ...migrateArgs, '--from', 'blue', '--to', 'green']
  const {exitCode, stdout, stderr} = await runRmqctl(green, args, asRmqctl)
  return {exitCode, text: stdout + stderr}
}
