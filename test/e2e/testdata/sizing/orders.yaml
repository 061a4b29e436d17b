view: orders
from: orders
fields:
  id:
  status: {as: keyword}
  created_at:
  customer: {one: customers, on: {id: customer_id}, fields: [name, email]}
  items: {many: items, on: {order_id: id}, fields: [article, quantity, price]}
search: {}
cache: {}
