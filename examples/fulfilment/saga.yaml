# If a step is refused, the earlier ones are undone in reverse order.
process: checkout
start: order.placed
versions: {order.placed: 2}
key: data.order_id
columns: {customer_id: integer, sku: text, total: "numeric(10,2)"}
steps:
  - open:
      sql: {function: fulfilment.open_checkout, with: {order_id: key}}
      undo: {sql: {function: fulfilment.reject, with: {order_id: key}}}
  - reserve:
      sql: {function: fulfilment.reserve, with: {order_id: key, sku: state.sku}}
      undo: {sql: {function: fulfilment.release, with: {order_id: key, sku: state.sku}}}
  - charge:
      sql: {function: fulfilment.charge, with: {order_id: key, customer_id: state.customer_id, total: state.total}}
      undo: {sql: {function: fulfilment.refund, with: {order_id: key, customer_id: state.customer_id}}}
