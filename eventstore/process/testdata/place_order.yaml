process: place_order                  # streams place_order-42; the table folds.place_order
start: order.placed
key: data.order_id                    # names the instance of an event; {type: expression} if types differ
columns: {order_id: bigint, total: "numeric(12,2)", charge_id: text, shipment_id: text}    # filled from the first event by name
steps:                                # if one is refused, the earlier ones are undone in reverse order
  - reserve:
      sql: {function: shop.reserve, with: {order_id: state.order_id}}     # RAISE or a constraint violation refuses the step
      undo: {sql: {function: shop.release, with: {order_id: state.order_id}}}
  - charge:
      http: {service: payments, post: "'/charges'", body: {reference: key, amount: state.total}}
      keep: {charge_id: answer.id}
      retry: {attempts: 8, first: 1s, max: 5m}                            # if there is no answer
      undo: {http: {service: payments, post: "'/refunds'", body: {reference: key}}}
  - ship:
      emit: {shipment.requested: {order_id: state.order_id}}              # for any subscriber: a relay, a consumer, another process
      until: {shipment.created: {keep: {shipment_id: data.shipment_id}}}
      unless: {shipment.refused: data.reason}
      within: 2h
      undo: {emit: {shipment.withdrawn: {order_id: state.order_id}}}
  - confirm:
      sql: {function: shop.confirm, with: {order_id: state.order_id}}
      undo: none                                                          # explicit: no later step can be refused
completed: {emit: {order.confirmed: {order_id: state.order_id}}}
undone: {emit: {order.rejected: {order_id: state.order_id, step: failure.step, reason: failure.reason}}}
