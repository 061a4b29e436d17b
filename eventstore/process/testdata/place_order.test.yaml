file: place_order.yaml
tests:
  everything works:
    - order.placed: {order_id: 42, total: 99.50}
    - answered: {charge: {id: ch_1}}
    - expect: {state: ship, status: running, called: [reserve, charge], emitted: [shipment.requested], columns: {charge_id: ch_1, total: 99.5}}
    - shipment.created: {order_id: 42, shipment_id: s7}
    - expect: {status: completed, called: [confirm], emitted: [order.confirmed], columns: {shipment_id: s7}}
  the card is declined:
    - order.placed: {order_id: 42, total: 99.50}
    - refused: {charge: card declined}
    - expect: {status: undone, reason: card declined, undone: [reserve], emitted: [order.rejected]}
  the payment service does not answer:
    - order.placed: {order_id: 42, total: 99.50}
    - unanswered: {charge: no response}
    - expect: {status: undone, undone: [charge, reserve]}
  nothing is shipped within two hours:
    - order.placed: {order_id: 42, total: 99.50}
    - after: 119m
    - expect: {state: ship, status: running}
    - after: 1m
    - expect: {status: undone, reason: no result within 2h, undone: [ship, charge, reserve]}
  the refund fails:
    - order.placed: {order_id: 42, total: 99.50}
    - shipment.refused: {order_id: 42, reason: out of stock}
    - refused: {charge: unknown reference}
    - expect: {status: stuck, undone: []}
