const webAliases = (protocol: string) => [
  ...[`web${protocol}`, `web-${protocol}`, `web_${protocol}`].map((name) => [name, `http/web-${protocol}`]),
  ...['/tls', '/ssl', '+tls', '+ssl'].flatMap((suffix) =>
    [`web${protocol}`, `web-${protocol}`].map((name) => [name + suffix, `https/web-${protocol}`]),
  ),
]

const versionAliases = (protocol: string, ...versions: string[]) => versions.map((name) => [protocol + name, protocol])

const tlsAliases = (protocol: string, ...suffixes: string[]) =>
  suffixes.map((suffix) => [protocol + suffix, `${protocol}/ssl`])

/** The aliases that rabbitmqctl accepts for a listener's protocol. Those for clustering over TLS were added in 4.3. */
const protocolAliases: ReadonlyMap<string, string> = new Map([
  ...versionAliases('amqp', '091', '0.9.1', '0-9-1', '0_9_1', '10', '1.0', '1-0', '1_0'),
  ...tlsAliases('amqp', 's'),
  ...versionAliases('mqtt', '3.1', '3.1.1', '31', '311', '3_1', '3_1_1'),
  ...tlsAliases('mqtt', 's', '+tls', '+ssl'),
  ...versionAliases('stomp', '1.0', '1.1', '1.2', '10', '11', '12', '1_0', '1_1', '1_2'),
  ...tlsAliases('stomp', 's', '+tls', '+ssl'),
  ...['http1', 'http1.1', 'http_api', 'management', 'management_ui', 'ui'].map((name) => [name, 'http']),
  ...['cli', 'distribution'].map((name) => [name, 'clustering']),
  ...['cli/ssl', 'cli/tls', 'distribution/ssl', 'distribution/tls'].map((name) => [name, 'clustering/ssl']),
  ...webAliases('mqtt'),
  ...webAliases('stomp'),
] as [string, string][])

/** Resolves a protocol alias, such as `MQTTS` to `mqtt/ssl`. */
export const normalizeProtocol = (name: string): string => protocolAliases.get(name.toLowerCase()) ?? name.toLowerCase()
