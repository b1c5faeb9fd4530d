import {expect, it} from 'vitest'

import {mockOverview} from './management.ts'
import {run} from './run.ts'

/**
 * Tests a command that closes connections with a reason for the clients. nock cannot receive non-ASCII bytes, so only
 * ASCII reasons are tested.
 *
 * @param arrange mocks one connection, whose close request must have this value in the `X-Reason` header
 */
export function testCloseReason(argv: string[], arrange: (header: string) => void) {
  for (const explanation of ['tab\there 100% ~s', '']) {
    it(`sends clients the reason ${JSON.stringify(explanation)}`, async () => {
      arrange(explanation)
      expect(await run('-q', ...argv, explanation)).toMatchObject({exitCode: 0, stderr: ''})
    })
  }

  const lossyCases = [
    [undefined, 'one\r\ntwo', 'one two'],
    [undefined, ' blanks ', 'blanks'],
    [undefined, 'x'.repeat(5000), 'x'.repeat(1000)],
    ['4.2.5', 'ключ 🐰', '???? ?'],
  ] as const
  for (const [version, explanation, sentReason] of lossyCases) {
    it(`reports that clients receive ${JSON.stringify(sentReason.slice(0, 20))} instead${version ? ` on ${version}` : ''}`, async () => {
      if (version) mockOverview(version)
      arrange(sentReason)
      const {exitCode, stderr} = await run('-q', ...argv, explanation)
      expect(exitCode).toBe(0)
      expect(stderr).toBe(
        `Warning: the management API cannot send this reason verbatim; clients receive ${JSON.stringify(sentReason)}.\n`,
      )
    })
  }
}
