import {onTestFinished} from 'vitest'
import {HttpClient} from '../../src/client/http/client.ts'
import {origin} from './management.ts'
import {createSettings} from './settings.ts'

/** Returns a client of a mocked API that repeats a request once, and is closed when the test ends. */
export function connectToMock(url = origin): HttpClient {
  const client = HttpClient.connect(createSettings(url, {retries: 1}))
  onTestFinished(() => client.close())
  return client
}
