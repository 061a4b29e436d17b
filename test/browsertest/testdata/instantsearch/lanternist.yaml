source: {url: "${SHOP_URL}", slot: "${SHOP_NAME}", tables: [public.*]}
postgres: {url: "${SHOP_URL}"}
elasticsearch: {url: "${SHOP_ELASTICSEARCH}", prefix: "${SHOP_PREFIX}"}
views: [postgres.yaml, elasticsearch.yaml, products.yaml]
http: {listen: "${SHOP_LISTEN}", token: "${SHOP_TOKEN}", read_timeout: 1m}
access:
  limits: {rate: 0}
  issuers:
    shop: {issuer: "${SHOP_ISSUER}", audience: lanternist, secret: "${SHOP_SECRET}", claims: {tenant: jwt.tenant}}
