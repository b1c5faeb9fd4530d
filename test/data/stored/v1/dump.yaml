# Passwords are omitted: existing users keep theirs, and new users get none. To set one:
#   - {name: billing, password: '${env:DEFINITIONS_BILLING_PASSWORD}', tags: []}
rmqctl:
  covers_vhosts: true
users:
  - {name: guest, tags: [administrator], limits: {}}
  - {name: stored-app, tags: [management], limits: {max-channels: 20}}
  - {name: stored-certificate, tags: [], limits: {}}
vhosts:
  - {name: stored, description: Billing: März, tags: [billing], default_queue_type: classic}
permissions:
  - {user: guest, configure: .*, write: .*, read: .*, vhost: stored}
  - {user: stored-app, configure: "", write: ^events$, read: .*, vhost: stored}
topic_permissions:
  - {user: stored-app, exchange: events, write: ^invoice\., read: .*, vhost: stored}
parameters:
  - name: size
    component: operator_policy
    value:
      pattern: ^reports$
      apply-to: queues
      definition:
        max-length-bytes: 1000000
      priority: 0
    vhost: stored
  - name: eu
    component: federation-upstream
    value:
      expires: 3600000
      uri: amqp://link:${env:DEFINITIONS_EU_URI_PASSWORD_6AE2C8CA73AF1607}@localhost/eu
    vhost: stored
  - {name: limits, component: vhost-limits, value: {max-queues: 50}, vhost: stored}
global_parameters: []
policies:
  - {name: expiry, pattern: ^reports$, apply-to: queues, definition: {message-ttl: 60000}, priority: 1, vhost: stored}
queues:
  - {name: invoices, arguments: {x-delivery-limit: 5, x-queue-type: quorum}, vhost: stored}
  - {name: obsolete, arguments: {x-max-priority: 3}, vhost: stored}
  - {name: reports, arguments: {x-max-length: 1000}, vhost: stored}
exchanges:
  - {name: events, type: topic, vhost: stored}
  - {name: regions, type: headers, vhost: stored}
bindings:
  - {source: events, destination_type: exchange, destination: regions, routing_key: "#", vhost: stored}
  - {source: events, destination: invoices, routing_key: invoice.#, vhost: stored}
  - {source: events, destination: obsolete, routing_key: "010", vhost: stored}
  - source: regions
    destination: reports
    arguments:
      "010": "true"
      cost centre: a b
      note: |
        two
        lines
      rate: 1.5
      template: $${literal}
      x-match: any
    vhost: stored
