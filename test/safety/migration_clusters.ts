import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {afterAll, beforeAll, beforeEach} from 'vitest'

import type {Broker, Cluster, StartOptions} from '../helpers/broker/index.js'
import {startNodes} from '../helpers/live/own_brokers.js'
import {sendTo} from '../helpers/live/send.js'
import {ours, ownName} from '../helpers/live/tools.js'

export let clusters: Cluster[] = []
/** The old cluster, of the version under test. */
export let blue: Broker
/** The new cluster, of the latest version. */
export let green: Broker
/** The configuration file with the profiles `blue` and `green`. */
export let config: string

/** Registers the hooks that start both clusters for a test file, and empty them before each test. */
export function useClusters(optionsOfBlue: Pick<StartOptions, 'plugins' | 'config'> = {}): void {
  const folder = mkdtempSync(join(tmpdir(), 'migrate-'))
  config = join(folder, 'config.toml')
  beforeAll(async () => {
    clusters = await Promise.all([startNodes(1, optionsOfBlue), startNodes(1, {release: '4.3'})])
    ;[blue, green] = clusters.map(({nodes}) => nodes[0]) as [Broker, Broker]
    const profile = (name: string, {url, username, password}: Broker) =>
      `[${name}]\nurl = ${JSON.stringify(url)}\nusername = "${username}"\npassword = "${password}"\n`
    writeFileSync(config, profile('blue', blue) + profile('green', green), {mode: 0o600})
  })
  afterAll(async () => {
    await Promise.all(clusters.map((cluster) => cluster.stop()))
    rmSync(folder, {recursive: true})
  })
  // A migration that one test leaves open would keep the next from finishing.
  beforeEach(async () => {
    for (const broker of [green, blue])
      for (const {name} of await sendTo(broker, 'GET', '/vhosts?columns=name'))
        if (name !== '/') await sendTo(broker, 'DELETE', `/vhosts/${encodeURIComponent(name)}`)
  })
}

export async function migrate(...words: string[]) {
  const args = ['--config', config, 'migrate', ...words, '--from', 'blue', '--to', 'green']
  const {exitCode, stdout, stderr} = await ours(green, args, ownName)
  return {exitCode, text: stdout + stderr}
}
