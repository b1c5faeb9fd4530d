/** An application with its connections from one host. Properties that it does not send are empty strings. */
export interface ClientApplication {
  /** The client-provided connection name. */
  name: string
  /** The client library and its version, such as `pika 1.3.2`. */
  product: string
  user: string
  host: string
  /** The names of the application's connections. */
  connections: string[]
}

/** Formats an application, such as `billing-worker (pika 1.3.2, user billing, 10.0.0.5:50123)`. */
export function formatApplication({name, product, user, host, connections}: ClientApplication): string {
  const [firstConnection = ''] = connections
  // A connection inside the broker has no address.
  const address = host === '' ? '' : (firstConnection.split(' -> ')[0] ?? host)
  const location = connections.length === 1 ? [address] : [host, `${connections.length} connections`]
  const [title, ...details] = [name, product, user && `user ${user}`, ...location].filter((text) => text !== '')
  return details.length > 0 ? `${title} (${details.join(', ')})` : (title ?? firstConnection)
}
