view: orders
from: public.orders
fields:
  id: {as: keyword}
  customer_id:
  status:
  total:
  serial:
  weight:
  gift:
  note:
  tags: {as: keyword}
  extra:
  placed_at:
  margin:
  customer: {one: public.customers, on: {id: customer_id}, fields: {name: , email: {as: none}}}
  items: {many: public.order_items, on: {order_id: id}, order_by: [id], fields: {sku: {as: keyword}, price: , cost: }}
cache: {lookups: [customer_id, [customer_id, status], margin]}
search: {}
access:
  - rule: customer
    when: "!(user.customer in [])"
    rows: {customer_id: user.customer}
    fields: [id, customer_id, status, total, serial, weight, gift, note, tags, extra, placed_at, customer.name, items.sku, items.price]
    history: true
