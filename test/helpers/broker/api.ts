interface Endpoint {
  url: string
  username: string
  password: string
}

/** Sends one request to the management API of a test broker, bypassing the code under test. */
export async function callApi({url, username, password}: Endpoint, method: string, path: string, body?: unknown) {
  const sendRequest = () =>
    fetch(`${url}/api${path}`, {
      method,
      headers: {
        'content-type': 'application/json',
        authorization: `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`,
      },
      signal: AbortSignal.timeout(60_000),
      ...(body === undefined ? {} : {body: Buffer.isBuffer(body) ? body.toString() : JSON.stringify(body)}),
    })
  // The broker closes idle connections after five seconds, which a busy machine may notice too late. Retry once.
  const response = await sendRequest().catch(sendRequest)
  const text = await response.text()
  return {status: response.status, body: text.startsWith('{') || text.startsWith('[') ? JSON.parse(text) : text}
}
