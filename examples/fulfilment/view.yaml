# The read model: the fold, joined with two ordinary tables.
view: orders
from: folds.orders
fields:
  version:
  status:
  delivery:
  total:
  product: {one: fulfilment.products, on: {sku: sku}, fields: [name]}
  customer: {one: fulfilment.customers, on: {id: customer_id}, fields: [name, address, email]}
cache: {}
