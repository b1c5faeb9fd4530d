import {describe, expect, it} from 'vitest'

import {useConfigFile} from '../../helpers/config_file.ts'

const config = useConfigFile()

describe('config list', () => {
  it('lists profiles by name, without secrets', async () => {
    config.write('[b]\nurl = ["http://alice:s3cret@x", "http://y"]\n[a]\nusername = "bob"\npassword = "s3cret"\n')
    expect(await config.run('list')).toEqual({
      exitCode: 0,
      stdout: `Listing profiles ...\nprofile\tcurrent\turl\tusername\tfile\na\tfalse\t\tbob\t${config.file}\nb\tfalse\thttp://x, http://y\t\t${config.file}\n`,
      stderr: '',
    })
  })

  it('marks the profile in use', async () => {
    config.write('[a]\n[default]\n')
    const marked = async (...argv: string[]) =>
      (await config.run('list', '-s', ...argv)).stdout.match(/^.*(?=\ttrue)/gm)
    expect(await marked()).toEqual(['default'])
    expect(await marked('--profile', 'a')).toEqual(['a'])
  })

  it('prints nothing if there are no profiles', async () => {
    config.write('')
    expect(await config.run('list', '-q')).toMatchObject({exitCode: 0, stdout: ''})
    expect(JSON.parse((await config.run('list', '--formatter', 'json')).stdout)).toEqual([])
  })
})
