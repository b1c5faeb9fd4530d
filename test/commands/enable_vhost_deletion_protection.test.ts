import {describe} from 'vitest'

import {testDeletionProtection} from '../helpers/deletion_protection.ts'

describe('enable_vhost_deletion_protection', () => {
  testDeletionProtection(
    'enable_vhost_deletion_protection',
    'post',
    'Protecting virtual host "orders" from removal by updating its metadata...',
  )
})
