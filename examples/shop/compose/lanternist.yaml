# Lanternist beside the services of compose.yaml, with the settings that `lanternist init` writes.
# No other deployment uses these services, so the slot and the prefixes keep their default names.
source:
  url: ${DATABASE_URL}
  schema_change: follow   # views follow renamed columns, changed types and new tenants
  spool: 4GiB             # disk space for large transactions, which then arrive before their commit
  on_gap: recover         # after a failover or a lost slot, the daemon finds what it has missed
  tables:
    - public.customers
    - public.addresses
    - public.categories
    - public.products
    - public.orders
    - public.order_items
    - public.payments
    - public.shipments
journal: {dir: /var/lib/lanternist/journal, retention: {age: 7d, size: 50GiB}}
mirror: {dir: /var/lib/lanternist/mirror, index_columns: true}
snapshot: {range_rows: 1000000}
control: {dir: /var/lib/lanternist/control}
elasticsearch: {url: "http://elasticsearch:9200"}
redis: {url: "redis://redis:6379"}
http: {listen: "0.0.0.0:8080", token: "${LANTERNIST_TOKEN}", wait_for: mirror}
views: [views/*.yaml]
events: {contracts: {dir: events}, rules: [events/*.yaml]}
