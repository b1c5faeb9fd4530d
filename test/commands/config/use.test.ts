import {rmSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'

import {describe, expect, it} from 'vitest'

import {useConfigFile} from '../../helpers/config_file.ts'

const config = useConfigFile()

const shown = async (setting: string, ...argv: string[]) => {
  const {stdout} = await config.run('show', '--formatter', 'json', ...argv)
  const rows: Array<{setting: string; value: string; origin: string}> = JSON.parse(stdout)
  return rows.find((row) => row.setting === setting)
}

describe('config use', () => {
  const profiles = '# all\n\n[a] # of a\nurl = "http://a"\n[b]\nurl = "http://b"\n[default]\nurl = "http://d"\n'

  it('chooses the profile of commands that name none, and keeps the rest of the file', async () => {
    config.write(profiles)
    expect(await config.run('use', 'a')).toEqual({
      exitCode: 0,
      stdout: 'Using profile "a" from now on ...\n',
      stderr: '',
    })
    expect(config.read()).toBe(`current_profile = "a"\n\n${profiles}`)
    expect(await shown('url')).toMatchObject({value: 'http://a'})
    expect(await shown('profile')).toEqual({setting: 'profile', value: 'a', origin: 'current_profile'})
    await config.run('use', 'b')
    expect(config.read()).toBe(`current_profile = "b"\n\n${profiles}`)
  })

  it('reverts to the default profile', async () => {
    config.write(`current_profile = "a" # mine\n\n${profiles}`)
    await config.run('use', 'default')
    expect(config.read()).toBe(profiles)
    expect(await shown('url')).toMatchObject({value: 'http://d'})
  })

  it('has lower precedence than RMQCTL_PROFILE and --profile', async () => {
    config.write(`current_profile = "a"\n${profiles}`)
    expect(await shown('url', '--profile', 'b')).toMatchObject({value: 'http://b'})
    const env = {RMQCTL_CONFIG: config.file, RMQCTL_PROFILE: 'b'}
    expect((await config.runWith(env, 'show')).stdout).toContain('\nurl\thttp://b\t')
    expect((await config.runWith({...env, RMQCTL_URL: 'http://x'}, 'use', 'b')).stderr).toBe(
      'Warning: RMQCTL_PROFILE is set and takes precedence over the current profile.\nWarning: RMQCTL_URL is set and takes precedence over the current profile.\n',
    )
  })

  it('takes any name, but not a section of rabbitmqadmin', async () => {
    config.write('["ä/b \\"c\\""]\nurl = "http://a"\n')
    expect(await config.run('use', 'ä/b "c"')).toMatchObject({exitCode: 0})
    expect(await shown('url')).toMatchObject({value: 'http://a'})
    const other = join(config.directory, '.rabbitmqadmin.conf')
    writeFileSync(other, '[old]\nhostname = mq\n')
    expect(await config.run('use', 'old')).toMatchObject({exitCode: 65})
    expect(await shown('url')).toMatchObject({value: 'http://a'})
    rmSync(other)
  })

  it('refuses an unknown profile, and to remove the chosen one', async () => {
    const text = `current_profile = "a"\n${profiles}`
    config.write(text)
    expect(await config.run('use', 'c')).toMatchObject({
      exitCode: 65,
      stderr: expect.stringContaining('no profile "c"'),
    })
    expect(await config.run('remove', 'a')).toMatchObject({
      exitCode: 65,
      stderr: 'Error: Profile "a" is the current profile: select another one with config use first.\n',
    })
    expect(config.read()).toBe(text)
  })

  it('never falls back to another broker if the chosen profile no longer exists', async () => {
    config.write('current_profile = "gone"\n[default]\nurl = "http://d"\n')
    expect(await config.run('show')).toMatchObject({
      exitCode: 78,
      stderr: expect.stringContaining('The profile "gone" of current_profile is not in '),
    })
    expect(await config.run('check', '-q')).toMatchObject({
      exitCode: 78,
      stdout: expect.stringContaining('gone\tcurrent_profile\tfailed\tThere is no such profile'),
    })
  })
})
