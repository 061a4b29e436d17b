process: order_fulfilment             # lasts a week or more: states, timers, reminders
start: order.confirmed
key: data.order_id
columns: {order_id: bigint, total: "numeric(12,2)", paid: "numeric(12,2)"}
states:                               # the first one is the initial state
  waiting_for_payment:
    on:
      payment.received:
        - {when: data.amount >= state.total, set: {paid: data.amount}, to: waiting_for_inventory}
        - {emit: {payment.questioned: {order_id: state.order_id, missing: state.total - data.amount}}}
      order.withdrawn: {to: undo, reason: "'withdrawn by the customer'"}
    after:                            # time since the state was entered
      2d: {emit: {payment.reminded: {order_id: state.order_id, urgent: "false"}}}
      5d: {emit: {payment.reminded: {order_id: state.order_id, urgent: "true"}}}
      7d: {to: undo, reason: "'not paid within 7 days'"}
  waiting_for_inventory:
    do: {emit: {stock.requested: {order_id: state.order_id}}, undo: {emit: {stock.released: {order_id: state.order_id}}}}
    on:
      stock.reserved: {to: waiting_for_shipment}
      stock.refused: {to: undo, reason: data.reason}
    after: {10d: {to: undo, reason: "'no stock within 10 days'"}}
  waiting_for_shipment:
    do: {http: {service: carrier, post: "'/shipments'", body: {reference: key}}, undo: {http: {service: carrier, post: "'/cancellations'", body: {reference: key}}}}
    on: {shipment.delivered: {to: completed}}
    after: {14d: {stuck: "'the carrier is silent'"}}                      # an operator decides
completed: {emit: {order.fulfilled: {order_id: state.order_id}}}
undone: {name: failed, emit: {order.failed: {order_id: state.order_id, reason: failure.reason}}}
