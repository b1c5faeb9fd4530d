import {mkdtempSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {stringify} from 'smol-toml'
import {describe, expect, it} from 'vitest'
import {useConfigFile} from '../../../helpers/config_file.ts'
import {program} from '../../../helpers/paths.ts'
import {createHiddenTool, runViaShared} from '../../../helpers/via.ts'

const config = useConfigFile()

describe.runIf(process.platform === 'linux')('a via that starts rmqctl', () => {
  /** Runs `stop_app` with a `via` that drops the environment, as sudo does. */
  function runWithVia(limiter: string, path: string[], suffix = '') {
    const via = `${limiter} /usr/bin/env -i PATH=${path.join(':')} RMQCTL_CONFIG=${config.file} ${suffix}`
    config.write(stringify({default: {via}}))
    return runViaShared(['stop_app'], {RMQCTL_CONFIG: config.file})
  }

  const refusal = {
    exitCode: 78,
    stdout: '',
    stderr: expect.stringMatching(/^Error: via has started rmqctl itself.*\n$/),
  }

  it('reaches the tool behind all links', async () => {
    const {links, tools, limiter} = createHiddenTool(config.directory)
    expect(await runWithVia(limiter, [links, links, tools])).toEqual({
      exitCode: 7,
      stdout: 'real stop_app\n',
      stderr: '',
    })
  })

  it('reaches the tool behind a wrapper script', async () => {
    const {links, tools, limiter} = createHiddenTool(config.directory)
    const wrappers = mkdtempSync(join(config.directory, 'wrappers-'))
    writeFileSync(
      join(wrappers, 'rabbitmqctl'),
      `#!/bin/sh\nexec ${limiter} ${process.execPath} ${links}/rabbitmqctl "$@"\n`,
      {mode: 0o755},
    )
    expect(await runWithVia(limiter, [wrappers, tools])).toMatchObject({exitCode: 7})
  })

  it('reaches the tool if the link is not in PATH', async () => {
    const {links, tools, limiter} = createHiddenTool(config.directory)
    const suffix = `/bin/sh -c '${process.execPath} ${links}/rabbitmqctl "$@"'`
    expect(await runWithVia(limiter, [tools], suffix)).toMatchObject({exitCode: 7})
  })

  it('is marked if ssh has started the link, and via uses ssh again', async () => {
    const argv = ['--script-name', 'rabbitmqctl', '--via', 'echo ssh {command}', 'stop_app']
    expect((await runViaShared(argv, {SSH_CONNECTION: '::1 1 ::1 22'})).stdout.match(/--script-name=/g)).toHaveLength(2)
  })

  it('fails if there is only the link', async () => {
    const {links, limiter} = createHiddenTool(config.directory)
    expect(await runWithVia(limiter, [links])).toEqual(refusal)
  })

  it('fails if it names rmqctl', async () => {
    const {links, limiter} = createHiddenTool(config.directory)
    expect(await runWithVia(limiter, [links], `/bin/sh -c '${join(links, 'node')} ${program} "$@"'`)).toEqual(refusal)
  })

  it('reaches the tool if the command line is marked for ssh', async () => {
    const {links, tools} = createHiddenTool(config.directory)
    const argv = ['stop_app', '--script-name=rabbitmqctl']
    const env = {PATH: `${links}:${tools}`}
    expect(await runViaShared(argv, env)).toMatchObject({exitCode: 69})
    expect(await runViaShared([...argv, '--script-name=rabbitmqctl'], env)).toMatchObject({exitCode: 7})
  })
})
