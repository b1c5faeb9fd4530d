import {findMisspelled} from '../../lib/spelling.ts'

/** The names that people guess for each environment variable, all without the prefix `RMQCTL_`. */
const guessedNames: Record<string, string> = {
  URL: 'HOST HOSTNAME PORT SERVER ADDRESS ENDPOINT BASE_URL BASE_URI API_URL MANAGEMENT_URL',
  USERNAME: 'USER LOGIN DEFAULT_USER',
  PASSWORD: 'PASS PWD DEFAULT_PASS',
  PASSWORD_FILE: 'PASS_FILE',
  TOKEN: 'ACCESS_TOKEN API_TOKEN BEARER_TOKEN',
  VHOST: 'VIRTUAL_HOST DEFAULT_VHOST',
  CONFIG: 'CONFIG_FILE CONFIG_PATH',
  CACERT: 'CA CA_FILE CACERT_FILE CA_BUNDLE',
  CERT: 'CERT_FILE CLIENT_CERT',
  KEY: 'KEY_FILE CLIENT_KEY',
  INSECURE: 'SKIP_VERIFY NO_VERIFY',
  KUBERNETES: 'K8S NAMESPACE',
  KUBE_CONTEXT: 'CONTEXT',
  OAUTH_CLIENT_ID: 'CLIENT_ID',
  OAUTH_CLIENT_SECRET: 'CLIENT_SECRET',
  HTTP_HEADER: 'HEADER',
  TRACE_HTTP: 'DEBUG TRACE VERBOSE',
}

const removePrefix = (name: string) => name.toUpperCase().replace(/^RMQCTL_/, '')

/** Returns the variable that an unknown one may stand for, such as `RMQCTL_USERNAME` for `RMQCTL_USER`. */
export function suggestVariable(unknownName: string, knownNames: readonly string[]): string | undefined {
  const name = removePrefix(unknownName)
  if (/^NODE_?NAME$/.test(name)) return 'RABBITMQ_NODENAME'
  const intended =
    Object.keys(guessedNames).find((each) => guessedNames[each]?.split(' ').includes(name)) ??
    findMisspelled(name, knownNames.map(removePrefix))
  return intended && `RMQCTL_${intended}`
}
