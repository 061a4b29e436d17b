# A customer with addresses, the latest orders and figures over all of them.
view: customer_profile
from: public.customers
fields:
  id:
  email: {as: keyword}
  name:
  country: {as: keyword}
  tier:
  born:
  preferences:
  created_at:
  addresses:
    many: public.addresses
    on: {customer_id: id}
    order_by: [kind, id]
    fields: {id: , kind: {as: keyword}, street: , city: }
  latest_orders:
    many: public.orders
    on: {customer_id: id}
    order_by: [-created_at, -id]
    limit: 5
    fields:
      id:
      status: {as: keyword}
      total:
      items: {many: public.order_items, on: {order_id: id}, order_by: line_no, fields: {product_id: , qty: }}
  order_count: {count: latest_orders}
  spent: {sum: latest_orders.total}
  first_order: {min: latest_orders.created_at}
  largest_order: {max: latest_orders.total}
search:
cache: {lookups: [email]}
