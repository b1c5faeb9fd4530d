/** The commands that `npm start` runs, in this order. */
export const demoCommands = [
  ['add_vhost', 'shop'],
  ['add_user', 'alice', 'wonderland'],
  ['set_user_tags', 'alice', 'monitoring'],
  ['set_permissions', '-p', 'shop', 'alice', '^alice', '.*', '.*'],
  ['list_queues', '-p', 'demo', 'name', 'messages', 'consumers'],
  ['list_vhosts'],
  ['list_users'],
  ['list_permissions', '-p', 'shop'],
  ['diff', 'scripts/demo/shop.yaml'],
  ['apply', 'scripts/demo/shop.yaml'],
  ['apply', 'scripts/demo/shop.yaml'],
]

/**
 * The resources that these commands create, with their API paths. `npm start` deletes them first, so that it can be run
 * again.
 */
export const createdResources = {'virtual host shop': '/vhosts/shop', 'user alice': '/users/alice'}
