import {readdirSync, readFileSync} from 'node:fs'
import {fileURLToPath} from 'node:url'

import {describe, expect, it} from 'vitest'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const read = (file: string) => JSON.parse(readFileSync(`${root}/${file}`, 'utf8'))
const man = readdirSync(`${root}/dist/man`)

describe('the manual pages', () => {
  it('are one for each command and alias, one for rmqctl and one for its configuration file', () => {
    const ids = [...Object.keys(read('oclif.manifest.json').commands), 'plan']
    const names = ids.map((id) => `rmqctl-${id.replace(':', '-')}.1`)
    expect(man.toSorted()).toEqual([...names, 'rmqctl.1', 'rmqctl.toml.5'].sort())
  })

  it('of rmqctl begins with examples and the commands for queues', () => {
    const headings = readFileSync(`${root}/dist/man/rmqctl.1`, 'utf8').match(/(?<=^\.S[HS] ).*/gm)
    expect(headings?.slice(3, 7)).toEqual(['EXAMPLES', 'COMMANDS', 'Queues', 'Messages'])
  })

  it('of rmqctl names the variables that it reads', () => {
    const text = readFileSync(`${root}/dist/man/rmqctl.1`, 'utf8')
    const [, variables = ''] = text.split('.SH ENVIRONMENT')
    for (const name of ['RMQCTL_URL', 'RMQCTL_PASSWORD_FILE', 'RMQCTL_PROFILE', 'NO_COLOR'])
      expect(variables).toContain(name)
  })
})
