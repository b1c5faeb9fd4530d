import {expect, it} from 'vitest'

import {run, runAs} from './run.ts'

const listInvalidFlags = (cipherSuffix: string, iterationsSuffix: string) =>
  [
    [['--cipher', 'rot13'], `The requested cipher is not supported${cipherSuffix}`],
    [['--cipher', 'constructor', '--hash', 'rot13'], `The requested cipher is not supported${cipherSuffix}`],
    [['--hash', 'rot13'], 'The requested hash is not supported'],
    [['--iterations', '0'], `The requested number of iterations is incorrect${iterationsSuffix}`],
    [['--iterations', '-1'], `The requested number of iterations is incorrect${iterationsSuffix}`],
  ] as const

/** Tests the flags shared by all encryption and decryption commands. */
export function testEncryption(command: string, banner: string, isEncrypting: boolean) {
  for (const [flags, message] of isEncrypting
    ? listInvalidFlags('.', '')
    : listInvalidFlags('', ' (must be a positive integer)')) {
    it(`refuses ${flags.join(' ')} without printing secrets`, async () => {
      const {exitCode, stdout, stderr} = await runAs('rabbitmqctl', {}, command, 's3cret', 'hunter2', ...flags)
      expect({exitCode, stdout}).toEqual({exitCode: 65, stdout: ''})
      expect(stderr).toContain(
        `Error (argument validation): Bad argument: ${message}\nArguments given:\n\t${command} **** ****`,
      )
      expect(stderr).not.toMatch(/s3cret|hunter2/)
    })
  }

  it('refuses a malformed number and a third argument', async () => {
    expect(await run(command, 's3cret', 'hunter2', '--iterations', 'x')).toMatchObject({exitCode: 64, stdout: ''})
    const {exitCode, stderr} = await runAs('rabbitmqctl', {}, command, 's3cret', 'hunter2', 'more')
    expect(exitCode).toBe(64)
    expect(stderr).toContain(
      `Error (argument validation): too many arguments.\nArguments given:\n\t${command} **** **** ****\n`,
    )
  })

  for (const [flags, algorithm] of [
    [['--cipher', 'rc4'], 'cipher rc4'],
    [['--cipher', 'blowfish_cbc', '--hash', 'md4'], 'cipher blowfish_cbc'],
    [['--hash', 'md4'], 'hash md4'],
  ] as const) {
    it(`reports that Node.js lacks the ${algorithm}`, async () => {
      expect(await run(command, '"s3cret"', 'hunter2', ...flags)).toEqual({
        exitCode: 69,
        stdout: `${banner}\n`,
        stderr: `Error: this Node.js does not support the ${algorithm}: choose another algorithm, or enable legacy algorithms with NODE_OPTIONS=--openssl-legacy-provider.\n`,
      })
    })
  }

  it('prints what it would do, and does nothing, with --dry-run', async () => {
    expect(await run(command, '{', 'x', '--dry-run')).toEqual({exitCode: 0, stdout: `${banner}\n`, stderr: ''})
  })
}
