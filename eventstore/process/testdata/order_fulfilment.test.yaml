file: order_fulfilment.yaml
tests:
  reminded twice, then paid:
    - order.confirmed: {order_id: 42, total: 100}
    - after: 5d
    - expect: {state: waiting_for_payment, emitted: [payment.reminded, payment.reminded]}
    - payment.received: {order_id: 42, amount: 100.00}
    - expect: {state: waiting_for_inventory, emitted: [stock.requested], columns: {paid: 100}}
    - stock.reserved: {order_id: 42}
    - shipment.delivered: {order_id: 42}
    - expect: {status: completed, emitted: [order.fulfilled]}
  too little is paid:
    - order.confirmed: {order_id: 42, total: 99.50}
    - payment.received: {order_id: 42, amount: 90}
    - expect: {state: waiting_for_payment, emitted: [payment.questioned]}
  never paid:
    - order.confirmed: {order_id: 42, total: 99.50}
    - after: 7d
    - expect: {state: failed, status: undone, reason: not paid within 7 days, emitted: [payment.reminded, payment.reminded, order.failed]}
  the stock is reserved before the payment arrives:
    - order.confirmed: {order_id: 42, total: 99.50}
    - stock.reserved: {order_id: 42}
    - expect: {state: waiting_for_payment}
    - payment.received: {order_id: 42, amount: 99.5}
    - expect: {state: waiting_for_shipment}
  out of stock:
    - order.confirmed: {order_id: 42, total: 99.50}
    - payment.received: {order_id: 42, amount: 99.5}
    - stock.refused: {order_id: 42, reason: sold out}
    - expect: {status: undone, reason: sold out, emitted: [stock.requested, stock.released, order.failed]}
  the carrier is silent:
    - order.confirmed: {order_id: 42, total: 99.50}
    - payment.received: {order_id: 42, amount: 99.5}
    - stock.reserved: {order_id: 42}
    - after: 14d
    - expect: {state: waiting_for_shipment, status: stuck, reason: the carrier is silent}
    - shipment.delivered: {order_id: 42}
    - expect: {status: completed}
