import {describe, expect, it} from 'vitest'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {toFile} from '../../../helpers/plans.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

/** The hash of `s3cret`, from rabbitmqctl 4.4.2. */
const pbkdf2 = {
  password_hash: 'vXG6stD/HChktdwCyHpkSUD+P4e2yoc31/Lud3FDHKuPb5rMMtqkBFm0BhYpV7uv',
  hashing_algorithm: 'rabbit_password_hashing_pbkdf2_sha256',
}
const withUser = (fields: object) => toFile({users: [{name: 'web', tags: [], ...fields}]})

describe('a PBKDF2 hash', () => {
  it.each([
    ['its password', {password: 's3cret'}, false],
    ['another password', {password: 'hunter2'}, true],
    ['its export', pbkdf2, false],
  ])('is compared with %s', async (_, fields, isChanged) => {
    const broker = new FakeDirectory('4.4.2')
    broker.hidesHashes = true
    broker.addUser('web', [], pbkdf2)
    expect(await run('apply', withUser(fields))).toMatchObject({exitCode: 0})
    expect(broker.writes).toEqual(isChanged ? ['PUT /users/web'] : [])
  })

  it('is recognised by its length', async () => {
    const broker = new FakeDirectory('4.4.2')
    expect(await run('apply', withUser({password_hash: pbkdf2.password_hash}))).toMatchObject({exitCode: 0})
    expect(broker.users.get('web')).toMatchObject(pbkdf2)
  })

  it.each(['apply', 'import_definitions'])('is refused by %s before 4.4', async (command) => {
    const broker = new FakeDirectory('4.3.6')
    const {exitCode, stdout, stderr} = await run(command, withUser(pbkdf2))
    expect(exitCode).not.toBe(0)
    expect(stdout + stderr).toContain('RabbitMQ 4.3.6 does not have PBKDF2 password hashes')
    expect(broker.writes).toEqual([])
  })
})
