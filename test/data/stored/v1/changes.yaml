rmqctl:
  absent:
    users:
      - name: stored-app
      - name: stored-certificate
    queues:
      - {vhost: stored, name: obsolete}
vhosts:
  - name: stored-new
queues:
  - {vhost: stored, name: audit, type: quorum}
  - {vhost: stored, name: reports, arguments: {x-max-length: 2000}}
bindings:
  - {vhost: stored, source: events, destination: audit, destination_type: queue, routing_key: '#'}
policies:
  - {vhost: stored, name: expiry, pattern: ^reports$, apply-to: queues, priority: 2, definition: {message-ttl: 120000}}
