source:
  url: ${file:source-url}
  tables: [public.customers, public.orders, public.visits, tenant_*.invoices, lanternist.outbox, lanternist.events]
  exclude_columns: [public.customers.password, public.customers.salary if exists]
postgres: {url: "${file:database-url}"}
redis: {url: "${YEAR_REDIS}"}
elasticsearch: {url: "${YEAR_SEARCH}", prefix: "${YEAR_PREFIX}"}
http: {listen: "${YEAR_LISTEN}", token: "${YEAR_TOKEN}"}
access:
  max_staleness: 5s
  keys:
    customer: {sha256: ["${YEAR_KEY_SHA256}"], claims: {customer: 1}, limits: {rate: 1000, burst: 1000}}
views: [views/*.yaml]
events:
  store: {url: "${file:database-url}"}
  processes: [processes/*.yaml]
  consumers:
    copy:
      recovered: true
      to: {webhook: "${YEAR_PARTNER}/events", mode: structured}
    work:
      types: [letter.*, checkout.requested]
      queue: {lease: 5s, attempts: 100}
processes:
  services:
    bank: {url: "${YEAR_PARTNER}", timeout: 2s}
