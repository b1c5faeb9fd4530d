import {describe} from 'vitest'

import {testMirroringList} from '../../helpers/mirroring.ts'

describe('list_policies_with_classic_queue_mirroring', () => {
  testMirroringList(
    'list_policies_with_classic_queue_mirroring',
    'policies',
    'Listing policies with classic queue mirroring ...',
  )
})
