import {expect, it} from 'vitest'

import {accessRules} from '../../../src/operations/diagnostics/access.ts'
import {healthRules} from '../../../src/operations/diagnostics/health/index.ts'
import {upgradeRules} from '../../../src/operations/diagnostics/upgrade/index.ts'
import {interruptionRules} from '../../../src/operations/replace/interrupted.ts'
import {pages} from '../../helpers/pages.ts'

// Scripts rely on these names: changing a row of the page is a breaking change.
it.each([
  ['Health rules', [...healthRules, ...Object.values({...interruptionRules, ...accessRules})]],
  ['Upgrade rules', upgradeRules],
])('docs/reference/findings.md has the names and categories of all %s', (heading, rules) => {
  const section = pages['docs/reference/findings.md']?.split('\n## ').find((text) => text.startsWith(heading)) ?? ''
  const documented = [...section.matchAll(/^\| `(.+?)` \| `(.+?)` \|/gm)].map(
    ([, name, category]) => `${name} ${category}`,
  )
  expect(documented.sort()).toEqual(rules.map(({name, category}) => `${name} ${category}`).sort())
})
