source: {url: "${SHOP_URL}", slot: "${SHOP_NAME}", tables: [public.*, lanternist.events]}
postgres: {url: "${SHOP_URL}"}
http: {listen: "${SHOP_LISTEN}", token: "${SHOP_TOKEN}", prefix: /lanternist, read_timeout: 1m}
access:
  keys:
    metrics: {sha256: ["65d4b602383661868c37d43f1996ba907872c96a1f2f0e86e3b6f5e35d464066"], scopes: ["monitor"]}
    operator: {sha256: ["c9736463f555cdb7d2a78cfd7aa8b8c4f09d906d78f8dab9228eda30a28c2818"], scopes: ["operate"]}
    reader: {sha256: ["ec4408df15da46b328f6f3246fa723d0aa6cb0f0a0dd9c4626080ab1b02aa3b2"], scopes: ["read:order_summary"]}
    worker: {sha256: ["3a689b32a992b1ded53cec9fc20081eef3695855bc3f5bcad36b527840a36d90"], scopes: ["queue:mail"]}
views: {files: [views/*.yaml], editable: true}
privacy:
  keys: {dir: data/keys, key: "${SHOP_KEY}"}
  subjects: {customer: {public.addresses: {id: customer_id, columns: [street]}}}
processes: {services: {payments: {url: "${SHOP_PARTNERS}"}, carrier: {url: "${SHOP_PARTNERS}"}}}
events:
  processes: [processes/*.yaml]
  contracts: {dir: events}
  rules: [events/*.yaml]
  store: {url: "${SHOP_URL}"}
  consumers:
    billing: {types: {order.placed: 2}}
    mail: {types: {order.cancelled: 1}, queue: {}}
    warehouse: {types: {order.cancelled: 1}, to: {webhook: "${SHOP_WEBHOOK}"}}
