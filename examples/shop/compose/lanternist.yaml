# Lanternist beside the services of compose.yaml.
source:
  url: ${DATABASE_URL}
  on_gap: recover   # after a failover or a lost slot, the daemon finds what it has missed
  tables:
    - public.customers
    - public.addresses
    - public.categories
    - public.products
    - public.orders
    - public.order_items
    - public.payments
    - public.shipments
journal: {dir: /var/lib/lanternist/journal, retention: {age: 7d, size: 10GiB}}
mirror: {dir: /var/lib/lanternist/mirror}
control: {dir: /var/lib/lanternist/control}
elasticsearch: {url: "http://elasticsearch:9200"}
redis: {url: "redis://redis:6379"}
http: {listen: "0.0.0.0:8080", token: "${LANTERNIST_TOKEN}"}
views: [views/*.yaml]
events: {contracts: {dir: events}, rules: [events/*.yaml]}
