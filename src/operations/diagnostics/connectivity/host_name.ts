import {lookup} from 'node:dns/promises'

/** Returns no addresses if the name does not resolve. */
export async function lookUpAddresses(hostname: string, family: 4 | 6): Promise<string[]> {
  if (hostname === '') return []
  const found = await lookup(hostname, {all: true, family}).catch(() => [])
  return [...new Set(found.map(({address}) => address))]
}
