import {describe} from 'vitest'

import {testTracing} from '../helpers/tracing.ts'

describe('trace_off', () => {
  testTracing('trace_off', false, 'Stopping tracing for vhost "orders" ...', 'Trace disabled for vhost')
})
