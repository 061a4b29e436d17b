view: orders_cache
from: public.orders
fields:
  shop:
  customer_id:
  status:
  total:
  rev:
  customer: {one: public.customers, on: {id: customer_id}, fields: {name: , rev: }}
cache: {lookups: [shop]}
access:
  - {rule: customer, rows: {customer_id: user.customer}, fields: [shop, customer_id, rev]}
