import {createHash, pbkdf2Sync} from 'node:crypto'

import {describe, expect, it} from 'vitest'

import {run, runAs} from '../helpers/run.ts'

function isHashOf(text: string, algorithm: string, password: string): boolean {
  const bytes = Buffer.from(text, 'base64')
  const salt = bytes.subarray(0, 4)
  return createHash(algorithm).update(salt).update(password).digest().equals(bytes.subarray(4))
}

describe('hash_password', () => {
  for (const [options, algorithm] of [
    [[], 'sha256'],
    [['--hashing-algorithm', 'sha256'], 'sha256'],
    [['--hashing-algorithm', 'SHA-256'], 'sha256'],
    [['--hashing-algorithm=sha512'], 'sha512'],
    [['--hashing-algorithm', 'sha-512'], 'sha512'],
    [['--hashing-algorithm', 'md5'], 'md5'],
  ] as const) {
    it(`salts and hashes with ${options.join(' ') || 'no option'}, without a request`, async () => {
      const {exitCode, stdout, stderr} = await run('-q', 'hash_password', 'pä ss', ...options)
      expect({exitCode, stderr}).toEqual({exitCode: 0, stderr: ''})
      expect(stdout).toMatch(/^[\w+/]+=*\n$/)
      expect(isHashOf(stdout, algorithm, 'pä ss')).toBe(true)
    })
  }

  it('derives a PBKDF2 hash with a salt of 16 bytes', async () => {
    const {stdout} = await run('-q', 'hash_password', 'pä ss', '--hashing-algorithm', 'PBKDF2-sha256')
    const bytes = Buffer.from(stdout, 'base64')
    expect(bytes.subarray(16)).toEqual(pbkdf2Sync('pä ss', bytes.subarray(0, 16), 600_000, 32, 'sha256'))
  })

  it('uses a new salt each time', async () => {
    const hashes = [await run('-q', 'hash_password', 'x'), await run('-q', 'hash_password', 'x')]
    expect(hashes.map(({stdout}) => isHashOf(stdout, 'sha256', 'x'))).toEqual([true, true])
    expect(hashes[0]?.stdout).not.toBe(hashes[1]?.stdout)
  })

  it('prints a banner without the password, except in quiet mode', async () => {
    const {stdout} = await run('hash_password', 's3cret')
    expect(stdout).toMatch(/^Will hash the provided password \.{3}\n[\w+/]+=*\n$/)
    expect(await run('hash_password', '--dry-run')).toMatchObject({stdout: 'Will hash the provided password ...\n'})
    expect(await run('-s', 'hash_password', 'x', '--dry-run')).toMatchObject({stdout: ''})
  })

  it('prints an object as JSON', async () => {
    const {stdout} = await run('hash_password', 'x', '--formatter', 'json')
    expect(stdout).toMatch(/^\{"message":"[\w+/]+=*"\}\n$/)
    expect(isHashOf(JSON.parse(stdout).message, 'sha256', 'x')).toBe(true)
  })

  for (const [argv, text] of [
    [['', '--hashing-algorithm', 'md5'], 'password cannot be an empty string'],
    [['s3cret', '--hashing-algorithm', 'rot13'], 'unsupported hashing algorithm: rot13'],
    [['s3cret', '--hashing-algorithm', 'constructor'], 'unsupported hashing algorithm: constructor'],
  ] as const) {
    it(`refuses ${argv.join(' ')}`, async () => {
      const {exitCode, stdout, stderr} = await runAs('rabbitmqctl', {}, 'hash_password', ...argv)
      expect({exitCode, stdout}).toEqual({exitCode: 65, stdout: ''})
      expect(stderr).toContain(`Error (argument validation): Bad argument: ${text}\nArguments given:\n\thash_password `)
      expect(stderr).not.toContain('s3cret')
    })
  }
})
