import {describe, expect, it} from 'vitest'
import {mockNetwork} from '../../../helpers/network.ts'
import {runAs} from '../../../helpers/run.ts'

mockNetwork()

const admin = (line: string) => runAs('rabbitmqadmin', {HOME: '/nonexistent'}, ...line.split(' '))

const note = 'This is the syntax of rabbitmqadmin 2, and rmqctl emulates only version 1.'

describe('rabbitmqadmin', () => {
  it.each([
    ['declare queue --name q', 2, 'declare_queue'],
    ['queues list', 1, 'list_queues'],
    ['--vhost users queues delete --name=q --idempotently', 2, 'delete_queue'],
    ['--non-interactive --timeout 5 health_check cluster_wide_alarms', 2, 'diagnostics check_alarms'],
    ['users declare --name alice --password s3cret --tags none', 2, 'add_user'],
    ['delete permissions --username alice', 1, 'clear_permissions'],
    ['list feature_flags', 1, 'list_feature_flags'],
    ['export definitions --file a.json', 2, 'export_definitions'],
  ])('names the equivalent of a version 2 command, and sends no request: %s', async (line, exitCode, command) => {
    const outcome = await admin(line)
    expect(outcome).toMatchObject({exitCode, stdout: ''})
    expect(outcome.stderr).toContain(`\n${note} Use 'rmqctl ${command}', and see 'rmqctl help rabbitmqadmin'.\n`)
  })

  it('names the page for a version 2 command without an equivalent', async () => {
    expect((await admin('show churn')).stderr).toContain(`${note} For its commands in rmqctl, see 'rmqctl help`)
  })

  it.each(['lsit queues', '-V queues nonsense', 'list queues --nonsense', 'declare queue', 'show queues'])(
    'does not take a mistake in version 1 for version 2: %s',
    async (line) => {
      const {stderr} = await admin(line)
      expect(stderr).toMatch(/error: /i)
      expect(stderr).not.toContain(note)
    },
  )
})
