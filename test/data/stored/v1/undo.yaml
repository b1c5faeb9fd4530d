rabbitmq_version: 4.2.5
rmqctl:
  absent:
    vhosts:
      - {name: stored-new}
    queues:
      - {vhost: stored, name: audit}
    bindings:
      - {vhost: stored, source: events, destination_type: queue, destination: audit, routing_key: "#", arguments: {}}
users:
  - name: stored-app
    password_hash: 2TQSVHVHXxhh2b91477Svxb2PVGbVI9qltX+lawsJ2oIGb6r
    hashing_algorithm: rabbit_password_hashing_sha256
    tags: [management]
    limits:
      max-channels: 20
  - {name: stored-certificate, password_hash: "", hashing_algorithm: rabbit_password_hashing_sha256, tags: [], limits: {}}
permissions:
  - {user: stored-app, vhost: stored, configure: "", write: ^events$, read: .*}
topic_permissions:
  - {user: stored-app, vhost: stored, exchange: events, write: ^invoice\., read: .*}
policies:
  - {vhost: stored, name: expiry, pattern: ^reports$, apply-to: queues, definition: {message-ttl: 60000}, priority: 1}
queues:
  - vhost: stored
    name: obsolete
    durable: true
    auto_delete: false
    type: classic
    arguments:
      x-max-priority: 3
      x-queue-type: classic
  - vhost: stored
    name: reports
    durable: true
    auto_delete: false
    type: classic
    arguments:
      x-max-length: 1000
      x-queue-type: classic
bindings:
  - {vhost: stored, source: events, destination_type: queue, destination: obsolete, routing_key: "010", arguments: {}}
  - vhost: stored
    source: regions
    destination_type: queue
    destination: reports
    routing_key: ""
    arguments:
      "010": "true"
      cost centre: a b
      note: |
        two
        lines
      rate: 1.5
      template: ${literal}
      x-match: any
