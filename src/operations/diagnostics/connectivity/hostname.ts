import {lookup} from 'node:dns/promises'

/** Resolves a hostname to its distinct addresses of one family. Returns an empty array if it does not resolve. */
export async function lookUpAddresses(hostname: string, family: 4 | 6): Promise<string[]> {
  if (hostname === '') return []
  const records = await lookup(hostname, {all: true, family}).catch(() => [])
  return [...new Set(records.map(({address}) => address))]
}
