import {describe} from 'vitest'

import {testMetadataStoreCheck} from '../../helpers/metadata_store.ts'

describe('check_if_metadata_store_is_initialized_with_data', () => {
  testMetadataStoreCheck('check_if_metadata_store_is_initialized_with_data', 'initialized/with-data')
})
