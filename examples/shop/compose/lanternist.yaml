# Lanternist beside the services of compose.yaml, with the settings that `lanternist init` writes.
# No other deployment uses these services, so the slot and the prefixes keep their default names.
source:
  url: ${DATABASE_URL}
  tables:
    - public.customers
    - public.addresses
    - public.categories
    - public.products
    - public.orders
    - public.order_items
    - public.payments
    - public.shipments
journal: {dir: /var/lib/lanternist/journal}
mirror: {dir: /var/lib/lanternist/mirror}
control: {dir: /var/lib/lanternist/control}
elasticsearch: {url: "http://elasticsearch:9200"}
redis: {url: "redis://redis:6379"}
http: {listen: "0.0.0.0:8080", token: "${LANTERNIST_TOKEN}"}
views: [../views/*.yaml]
events: {contracts: {dir: ../events}, rules: [../events/*.yaml]}
