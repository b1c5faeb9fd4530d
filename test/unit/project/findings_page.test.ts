import {expect, it} from 'vitest'

import {accessRules} from '../../../src/operations/diagnostics/access.js'
import {healthRules} from '../../../src/operations/diagnostics/health/index.js'
import {upgradeRules} from '../../../src/operations/diagnostics/upgrade/index.js'
import {interruptionRules} from '../../../src/operations/replace/interrupted.js'
import {pages} from '../../helpers/pages.js'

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
