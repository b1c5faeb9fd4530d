// @versions 3.10.8

import {describe, it, onTestFinished} from 'vitest'

import {startNode} from '../helpers/live/dedicated_brokers.ts'
import {GuideRunner} from '../helpers/live/guide_runner.ts'
import {pages, parseSteps, readSection, readWalkthrough} from '../helpers/pages.ts'

/** Other tests run these pages and sections, on a stock broker, with TLS or on several nodes. */
const excluded = [
  pages['README.md'],
  pages['docs/getting-started.md'],
  pages['docs/guides/containers.md'],
  readSection('docs/guides/connecting.md', 'TLS'),
  readSection('docs/guides/replacing-the-tools.md', 'Replace rabbitmqctl'),
  readSection('docs/guides/clusters.md', 'Create a cluster'),
  readSection('docs/guides/clusters.md', 'Migrate to another cluster'),
]

for (const [page, whole] of Object.entries({...pages, tutorial: readWalkthrough('tutorial')})) {
  const text = excluded.reduce((rest: string, part = '') => rest.replace(part, ''), whole)
  if (!parseSteps(text).some(({isTested}) => isTested)) continue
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
