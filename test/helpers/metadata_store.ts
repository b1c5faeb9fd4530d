import {testHealthCheck, testMissingCheck, testOtherNode} from './base_commands.ts'
import {management} from './management.ts'

const failureMessage = 'Metadata store on node rabbit@one reports to not yet have finished initialization'

/** Tests a health check of the metadata store. `check` is its name in the API. */
export function testMetadataStoreCheck(name: string, check: string) {
  const argv = ['diagnostics', name]
  const get = () => management().get(`/api/health/checks/metadata-store/${check}`)

  testHealthCheck({
    argv,
    banner: 'Checking if metadata store on node rabbit@one has finished initializing ...',
    passes: {
      arrange: () => get().reply(200, {status: 'ok'}),
      message: 'Metadata store on node rabbit@one has completed its initialization',
    },
    fails: {
      arrange: () => get().reply(503, {status: 'failed', reason: 'Metadata store has not yet been initialized'}),
      message: `Error:\n${failureMessage}`,
      json: {message: failureMessage, result: 'error'},
    },
  })
  testOtherNode(argv, 'the state of the metadata store')
  testMissingCheck(argv, get, 'a health check for the metadata store', '4.0.6')
}
