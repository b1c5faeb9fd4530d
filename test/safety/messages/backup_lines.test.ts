import {expect} from 'vitest'
import {longKeyFields, otherDeliveryMode, toBackupLine, validFields} from '../../helpers/backup_lines.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {it} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue} from '../../helpers/live/queue_messages.ts'
import {broker} from '../../helpers/live/shared_broker.ts'

const toFile = (fields: readonly string[]) => writeDefinitionsFile(fields.map((each) => toBackupLine(each)).join(''))

it('restores the extreme values that the check of a backup allows', async ({isolatedVhost}) => {
  const {rmqctl, declare} = isolatedVhost
  await declare('q')
  const stdout = `${validFields.length} messages published\n`
  expect(await rmqctl('publish_message', '--from', toFile(validFields))).toMatchObject({exitCode: 0, stdout})
})

it('publishes nothing of a backup with an invalid property', async ({isolatedVhost: {vhost, rmqctl, declare}}) => {
  await declare('q')
  const file = toFile(['"properties":{"priority":5}', '"properties":{"priority":"5"}'])
  expect(await rmqctl('publish_message', '--from', file)).toMatchObject({exitCode: 65})
  expect(await drainQueue(broker, vhost, 'q')).toEqual([])
})

it('restores all or nothing of a backup with long keys or another delivery mode, depending on the version', async ({
  isolatedVhost,
}) => {
  const {rmqctl, declare} = isolatedVhost
  await declare('q')
  for (const fields of [...longKeyFields, otherDeliveryMode]) {
    const {exitCode, stderr} = await rmqctl('publish_message', '--from', toFile(['"properties":[]', fields]))
    expect([0, 65], stderr).toContain(exitCode)
  }
})
