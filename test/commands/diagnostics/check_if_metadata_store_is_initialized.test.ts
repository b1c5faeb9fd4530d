import {describe} from 'vitest'

import {testMetadataStoreCheck} from '../../helpers/metadata_store.ts'

describe('check_if_metadata_store_is_initialized', () => {
  testMetadataStoreCheck('check_if_metadata_store_is_initialized', 'initialized')
})
