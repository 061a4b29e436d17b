# The state of each order, computed from its stream.
fold: orders
category: order
columns: {status: text, customer_id: integer, sku: text, total: "numeric(10,2)", delivery: text}
on:
  order.placed:
    version: 2 # older events are cast to it
    status: "'placed'"
    customer_id: data.customer_id
    sku: data.sku
    total: data.total
    delivery: data.delivery
  order.upgraded: {delivery: "'express'"}
  order.confirmed: {status: "'confirmed'"}
  order.rejected: {status: "'rejected'"}
