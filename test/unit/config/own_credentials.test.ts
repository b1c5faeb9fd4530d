import {dirname, join} from 'node:path'
import {expect, it} from 'vitest'
import {listOwnCredentials} from '../../../src/config/own_credentials.ts'
import {createTestContext} from '../../helpers/context.ts'
import {origin} from '../../helpers/management.ts'
import {createSettings} from '../../helpers/settings.ts'
import {writeTemporaryFile} from '../../helpers/stub_broker.ts'

it("lists every file that may hold rmqctl's credentials", async () => {
  const config = writeTemporaryFile('config.toml', '[eu]\npassword_file = "eu.txt"\n')
  const home = dirname(config)
  const env = {HOME: home, RMQCTL_PASSWORD_FILE: 'env.txt', RMQCTL_KEY: 'env.pem'}
  const {files} = await listOwnCredentials(
    {config, 'password-file': 'flag.txt', key: 'flag.pem'},
    createTestContext(env),
  )
  const inHome = ['config.toml', 'eu.txt', '.config/rmqctl/config.toml', '.rabbitmqadmin.conf', '.kube/config'].map(
    (path) => join(home, path),
  )
  expect(new Set(files)).toEqual(new Set([...inHome, 'env.txt', 'env.pem', 'flag.txt', 'flag.pem']))
})

it('lists the secrets of other profiles and of the current login', async () => {
  const config = writeTemporaryFile('config.toml', '[eu]\ntoken = "hunter2"\n')
  const {secrets} = await listOwnCredentials({config}, createTestContext(), createSettings(origin))
  expect(secrets).toEqual(['hunter2', 's3cret'])
})

it.each([
  ['https://alice:hunter%32@eu:15671', ['hunter2']],
  ['https://alice@eu:15671', []],
])('lists any password in the URL %s of another profile', async (url, expected) => {
  const config = writeTemporaryFile('config.toml', `[eu]\nurl = ["${url}"]\n`)
  expect((await listOwnCredentials({config}, createTestContext())).secrets).toEqual(expected)
})

it('lists the credentials of every URL in RMQCTL_URL', async () => {
  const context = createTestContext({RMQCTL_URL: 'https://alice:hunter2@a,https://bob:s3cret@b'})
  expect(await listOwnCredentials({}, context)).toMatchObject({
    usernames: ['alice', 'bob'],
    secrets: ['hunter2', 's3cret'],
  })
})
