import {execFile} from 'node:child_process'
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {delimiter, join} from 'node:path'
import {text} from 'node:stream/consumers'

import type {Broker, Cluster} from '../helpers/broker/index.js'
import type {BrokerVersion} from '../helpers/broker/versions.js'
import {pages, parseCodeBlocks} from '../helpers/pages.js'
import {program} from '../helpers/paths.js'
import {Servers} from '../helpers/servers.js'
import {runCtl} from './nodes.js'

export interface ScriptRun {
  exitCode: number
  /** stdout, followed by stderr. */
  output: string
  /** The commands that the script ran over ssh, such as `mq1 systemctl stop rabbitmq-server`. */
  remoteCommands: string[]
}

/**
 * Runs the script of docs/upgrade.md unchanged. The hosts `mq1` to `mq3` are the nodes of `cluster`: a wrapper around
 * rmqctl rewrites their URLs, and a fake ssh asks this process to drain, stop and start them.
 *
 * @param failingCommand a remote command that fails instead of running, such as `mq1 apt-get`
 */
export async function runUpgradeScript(
  cluster: Cluster,
  version: BrokerVersion,
  hosts: string[],
  failingCommand?: string,
): Promise<ScriptRun> {
  const remoteCommands: string[] = []
  const servers = new Servers()
  const port = await servers.http(async (request, response) => {
    const line = await text(request)
    remoteCommands.push(line)
    try {
      if (failingCommand && line.startsWith(failingCommand)) throw new Error(`${line} failed`)
      await runRemotely(cluster, version, line)
      response.end()
    } catch (error) {
      response.writeHead(500).end(String(error))
    }
  })
  const directory = mkdtempSync(join(tmpdir(), 'upgrade-script-'))
  try {
    writePrograms(directory, cluster, port)
    const env = {PATH: `${directory}${delimiter}${process.env.PATH}`, HOME: directory}
    return await new Promise((resolve) =>
      execFile('bash', ['upgrade.sh', version, ...hosts], {cwd: directory, env}, (error, stdout, stderr) =>
        resolve({exitCode: error ? Number(error.code ?? -1) : 0, output: stdout + stderr, remoteCommands}),
      ),
    )
  } finally {
    await servers.close()
    rmSync(directory, {recursive: true})
  }
}

function writePrograms(directory: string, cluster: Cluster, sshPort: number): void {
  const write = (name: string, content: string) => writeFileSync(join(directory, name), content, {mode: 0o755})
  const script = parseCodeBlocks(pages['docs/upgrade.md'] ?? '').find(({language}) => language === 'bash')
  if (!script) throw new Error('docs/upgrade.md has no bash script')
  write('upgrade.sh', script.text)
  const replacements = cluster.nodes.map(({url}, index) => `set -- "\${@/#http:??mq${index + 1}:15672/${url}}"`)
  write('rmqctl', ['#!/bin/bash', ...replacements, `exec "${process.execPath}" "${program}" "$@"`].join('\n'))
  write(
    'ssh',
    `#!${process.execPath}
fetch('http://127.0.0.1:${sshPort}', {method: 'POST', body: process.argv.slice(2).join(' ')}).then(async (response) => {
  process.stderr.write(await response.text())
  process.exitCode = response.ok ? 0 : 1
})`,
  )
}

async function runRemotely(cluster: Cluster, version: BrokerVersion, line: string): Promise<void> {
  const [host = '', ...args] = line.split(' ')
  const node = cluster.nodes[Number(host.replace('mq', '')) - 1] as Broker
  switch (args.join(' ')) {
    case `rabbitmq-upgrade drain --node rabbit@${host}`:
      return drainNode(node)
    case 'systemctl stop rabbitmq-server':
      return void (await runCtl(node, 'shutdown'))
    case `apt-get install --yes rabbitmq-server=${version}-1`:
      return
    case 'systemctl start rabbitmq-server':
      return cluster.startWithVersion(node, version)
    default:
      throw new Error(`unexpected command: ${line}`)
  }
}

async function drainNode(node: Broker): Promise<void> {
  const {exitCode, stderr} = await node.tool('rabbitmq-upgrade', ['drain'])
  if (exitCode !== 0) throw new Error(`rabbitmq-upgrade drain: ${exitCode} ${stderr}`)
}
