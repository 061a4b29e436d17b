view: joins
from: public.orders
fields:
  a: {one: public.customers, on: {name: customer_id}, value: name}
  b: {one: public.payments, on: {amount: total}, value: id}
  c: {one: public.order_items, on: {discount: total}, value: qty}
  d: {one: public.customers, on: {email: status}, value: name}
  e: {one: public.products, on: {code: status}, value: name}
  f: {one: public.products, on: {weight: total}, value: name}
  g: {many: public.orders, on: {took: took}, order_by: note, value: id}
  h: {many: public.orders, on: {note: note}, value: id}
  i: {many: public.audit_log, on: {what: status}, value: at}
  j: {one: public.payments, on: {order_id: id}, value: id}
  k: {max: j}
  l: {sum: j.paid_at}
  m: {many: public.order_items, on: {order_id: id}, hidden: true, fields: {x: {max: y}, y: {many: public.orders, on: {id: order_id}, hidden: true}}}
  n: {sum: a}
  o: {one: public.customers, on: {customer_id: id}, value: name}
search:
---
view: empty
from: public.orders
fields:
  m: {many: public.order_items, on: {order_id: id}, hidden: true}
search:
