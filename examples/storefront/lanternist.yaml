# The daemon of the example page. `lanternist demo` fills in the variables.
source:
  url: ${DATABASE_URL}
  tables: [public.orders]
  slot: ${SLOT}
postgres:
  url: ${DATABASE_URL}
views: [views/*.yaml]
http:
  listen: ${LISTEN}
  cors: ["http://127.0.0.1:${PAGE_PORT}", "http://localhost:${PAGE_PORT}"]
access:
  issuers:
    storefront:
      issuer: https://storefront.example
      audience: lanternist
      secret: ${JWT_SECRET}
      claims: {customer: jwt.customer_id}
