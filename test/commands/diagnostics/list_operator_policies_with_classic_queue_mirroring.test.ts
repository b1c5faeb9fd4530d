import {describe} from 'vitest'

import {testMirroringList} from '../../helpers/mirroring.ts'

describe('list_operator_policies_with_classic_queue_mirroring', () => {
  testMirroringList(
    'list_operator_policies_with_classic_queue_mirroring',
    'operator-policies',
    'Listing operator policies with classic queue mirroring ...',
  )
})
