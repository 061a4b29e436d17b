# Who gets the shop's orders. Add this part to a configuration beside the folder events/.
events:
  contracts: {dir: events}
  rules: [events/*.yaml]
  consumers:
    fraud: # detection examines orders over 1,000
      types: {order.placed: 3}
      when: data.total.amount > 1000
      to: {webhook: "${FRAUD_URL}", secret: "${FRAUD_SECRET}", mode: structured}

    customs: # declarations are for orders to other countries
      types: {order.placed: 3}
      pattern: {detail: {country: [{anything-but: "NO"}]}}
      to: "${CUSTOMS_URL}" # nats://nats:4222/customs

    analytics: # counts all
      types: {order.placed: 3}
      to: "${ANALYTICS_URL}" # redis://redis:6379?stream=orders
