import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const remove = (name = 'region') => management().delete(`/api/global-parameters/${name}`)
const argv = ['clear_global_parameter', 'region']
const banner = 'Clearing global runtime parameter "region" ...'

describe('clear_global_parameter', () => {
  testAction({argv, banner, firstRequest: remove, arrange: () => remove().reply(204)})

  it('encodes special characters in names', async () => {
    remove(specialChars.segment).reply(204)
    expect(await run('-q', 'clear_global_parameter', specialChars.name)).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('fails for an unknown parameter', async () => {
    remove().reply(404, notFound)
    const stderr = 'Error:\nParameter does not exist\n'
    expect(await run(...argv)).toEqual({exitCode: 69, stdout: `${banner}\n`, stderr})
  })
})
