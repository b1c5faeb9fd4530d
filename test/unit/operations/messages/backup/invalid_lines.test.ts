import {describe, expect, it} from 'vitest'
import {
  invalidFields,
  longKeyFields,
  otherDeliveryMode,
  toBackupLine,
  validFields,
} from '../../../../helpers/backup_lines.ts'
import {writeDefinitionsFile} from '../../../../helpers/definitions_file.ts'
import {FakeDirectory} from '../../../../helpers/fake_directory.ts'
import {mockNetwork} from '../../../../helpers/network.ts'
import {run} from '../../../../helpers/run.ts'

mockNetwork()

function createBroker(version?: string): FakeDirectory {
  const broker = new FakeDirectory(version)
  broker.addQueue('q')
  return broker
}

const restore = (fields: string, ...argv: string[]) =>
  run('publish_message', '--from', writeDefinitionsFile(toBackupLine() + toBackupLine(fields)), ...argv)

describe('the second line of a backup', () => {
  it.each(invalidFields.map(([fields, reason]) => [reason, fields]))(
    'stops the restore before the first publish if it has %s',
    async (reason, fields) => {
      const broker = createBroker()
      const stderr = expect.stringContaining(`line 2 of --from has ${reason}`)
      expect([await restore(fields), broker.writes]).toMatchObject([{exitCode: 65, stderr}, []])
    },
  )

  it.each([
    ['{"payload":"a"},', 'line 2 of --from is not valid JSON'],
    ['{"payload":{}}', 'with a string as its payload'],
    ['{"payload":"a","propertes":{"message_id":"1"}}', "'propertes' in place of 'properties'"],
    ['{"payload":"a","queue":"missing"}', "no queue 'missing'"],
  ])('stops the restore before the first publish if it is %s', async (line, reason) => {
    const broker = createBroker()
    const outcome = await run('publish_message', '--from', writeDefinitionsFile(`${toBackupLine()}${line}\n`))
    expect([outcome, broker.writes]).toMatchObject([{exitCode: 65, stderr: expect.stringContaining(reason)}, []])
  })

  it('may name another queue, and have fields of its own', async () => {
    createBroker().addQueue('other')
    expect(await restore('"queue":"other","properties":[],"note":{}')).toMatchObject({exitCode: 0})
  })

  it.each(validFields)('is restored with extreme values: %#', async (fields) => {
    createBroker()
    expect(await restore(fields)).toMatchObject({exitCode: 0, stdout: '2 messages published\n'})
  })

  it.each(longKeyFields)('may have long keys only before 4.4.2: %#', async (fields) => {
    const broker = createBroker('4.4.2')
    expect([(await restore(fields)).exitCode, broker.writes]).toEqual([65, []])
    createBroker('4.4.1')
    expect(await restore(fields)).toMatchObject({exitCode: 0})
  })

  it('may have another delivery mode than 1 or 2 only from 3.13', async () => {
    const broker = createBroker('3.12.13')
    expect([(await restore(otherDeliveryMode)).exitCode, broker.writes]).toEqual([65, []])
    createBroker('3.13.7')
    expect(await restore(otherDeliveryMode)).toMatchObject({exitCode: 0})
  })

  it('may have an invalid property that --property replaces', async () => {
    createBroker()
    expect(await restore('"properties":{"priority":"5"}', '--property', 'priority=5')).toMatchObject({exitCode: 0})
  })

  it("may have another user's user_id for an impersonator", async () => {
    createBroker().responses.set('/whoami', {name: 'guest', tags: ['administrator', 'impersonator']})
    expect(await restore('"properties":{"user_id":"signer"}')).toMatchObject({exitCode: 0})
  })
})
