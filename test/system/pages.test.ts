// @versions 3.10.8

import {describe, it, onTestFinished} from 'vitest'

import {startNode} from '../helpers/live/dedicated_brokers.ts'
import {GuideRunner} from '../helpers/live/guide_runner.ts'
import {pages, parseSteps} from '../helpers/pages.ts'

/** Other tests run these pages, on a stock broker, with TLS or on several nodes. */
const excluded = [
  'README.md',
  'docs/getting-started.md',
  'docs/guides/docker.md',
  'docs/guides/tls.md',
  'docs/guides/replace-rabbitmqctl.md',
  'docs/guides/clustering.md',
  'docs/guides/blue-green-migration.md',
]

for (const [page, text] of Object.entries(pages)) {
  if (!parseSteps(text).some(({isTested}) => isTested) || excluded.includes(page)) continue
  describe(page, () => {
    it('has examples that run in order on a new broker and print the documented output', async () => {
      const broker = await startNode()
      onTestFinished(() => broker.stop())
      const guide = new GuideRunner(broker, text)
      onTestFinished(guide.remove)
      await guide.expectStepsToMatch()
    })
  })
}
