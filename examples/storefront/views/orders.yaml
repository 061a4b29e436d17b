# A customer reads, searches and follows only their own orders, and never sees the margin.
view: orders
from: public.orders
fields:
  id:
  customer_id:
  item:
  status: {as: keyword}
  margin:
search: {}
text: {language: english}
postgres: {indexes: [[customer_id, id]]}
access:
  - rule: customer
    rows: {customer_id: user.customer}
    fields: [id, customer_id, item, status]
