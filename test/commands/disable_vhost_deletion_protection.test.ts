import {describe} from 'vitest'

import {testDeletionProtection} from '../helpers/deletion_protection.ts'

describe('disable_vhost_deletion_protection', () => {
  testDeletionProtection(
    'disable_vhost_deletion_protection',
    'delete',
    'Removing deletion protection from virtual host "orders" by updating its metadata...',
  )
})
