source:
  url: ${DATABASE_URL}
  tables: [public.*]
  slot: ${SLOT}
postgres:
  url: ${DATABASE_URL}
views: [views/*.yaml]
http:
  listen: ${LISTEN}
  token: ${LANTERNIST_TOKEN}
access:
  issuers:
    shop:
      issuer: https://shop.example
      audience: lanternist
      secret: ${JWT_SECRET}
      claims: {customer: jwt.customer_id}
  limits: {rate: 0}
