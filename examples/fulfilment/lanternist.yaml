source:
  url: ${DATABASE_URL}
  tables: [lanternist.events, fulfilment.customers, fulfilment.products]
postgres:
  url: ${DATABASE_URL}
views: [view.yaml]
events:
  store: {url: "${DATABASE_URL}"}
  contracts: {dir: events}
  folds: [fold.yaml]
  processes: [saga.yaml]
  consumers:
    # Shipping gets whole orders. Their content selects the carrier.
    post:
      view: orders
      when: data.document.status == 'confirmed' && data.document.delivery == 'standard'
      to: {webhook: "http://127.0.0.1:8091/post", mode: structured}
    courier:
      view: orders
      when: data.document.status == 'confirmed' && data.document.delivery == 'express'
      to: {webhook: "http://127.0.0.1:8091/courier", mode: structured}
    # The mailer gets only the order's name, and reads the rest.
    receipts:
      types: [order.confirmed]
      mode: notification
      queue: {attempts: 2}
