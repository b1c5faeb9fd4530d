import {describe} from 'vitest'

import {testTracing} from '../helpers/tracing.ts'

describe('trace_on', () => {
  testTracing('trace_on', true, 'Starting tracing for vhost "orders" ...', 'Trace enabled for vhost')
})
