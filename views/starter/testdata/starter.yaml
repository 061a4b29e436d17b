# categories, one JSON object for each row of public.categories. Guessed from the tables: take out what you do not need.
view: categories
from: public.categories
fields:
  id:
  name:
  parent_id:
  parent: {one: public.categories, on: {id: parent_id}, fields: {id: , name: , parent_id: }}
  # products: {many: public.products, on: {category_id: id}, fields: {id: , sku: , name: , weight: , code: }}      # may be long: public.products has a file of its own
  # categories: {many: public.categories, on: {parent_id: id}, fields: {id: , name: }}      # may be long: public.categories has a file of its own
# where: "row.id != null"      # keeps only the rows for which this is true
alphabetical: {name: en}      # searches sort by this language's alphabet, and not by bytes
search: {}      # into Postgres, found by words and filters
cache: {lookups: [parent_id]}      # into Postgres, found by id and by these
---
# customers, one JSON object for each row of public.customers. Guessed from the tables: take out what you do not need.
view: customers
from: public.customers
fields:
  id:
  name:
  country:
  email:
  vip:
  # orders: {many: public.orders, on: {customer_id: id}, fields: {id: , status: , total: , created_at: , tags: }}      # may be long: public.orders has a file of its own
# where: "row.id != null"      # keeps only the rows for which this is true
alphabetical: {name: en}      # searches sort by this language's alphabet, and not by bytes
search: {}      # into Postgres, found by words and filters
cache: {}      # into Postgres, found by id
---
# orders, one JSON object for each row of public.orders. Guessed from the tables: take out what you do not need.
view: orders
from: public.orders
fields:
  id:
  customer_id:
  status:
  total:
  created_at:
  note:
  tags:
  took:
  customer: {one: public.customers, on: {id: customer_id}, fields: {id: , name: , country: , email: , vip: }}
  order_items:
    many: public.order_items
    on: {order_id: id}
    fields:
      line_no:
      product_id:
      qty:
      price:
      discount:
      product: {one: public.products, on: {id: product_id}, fields: {id: , sku: , name: , category_id: , weight: }}
  order_items_count: {count: order_items}
  payments:
    many: public.payments
    on: {order_id: id}
    fields:
      id:
      amount:
      paid_at:
      # public.accounts is not among the tables that are read
  payments_count: {count: payments}
# where: "row.id != null"      # keeps only the rows for which this is true
search: {}      # into Postgres, found by words and filters
cache: {lookups: [customer_id]}      # into Postgres, found by id and by these
---
# products, one JSON object for each row of public.products. Guessed from the tables: take out what you do not need.
view: products
from: public.products
fields:
  id:
  sku:
  name:
  category_id:
  weight:
  code:
  category: {one: public.categories, on: {id: category_id}, fields: {id: , name: , parent_id: }}
  # order_items: {many: public.order_items, on: {product_id: id}, fields: {order_id: , line_no: , qty: , price: , discount: }}      # personal data
# where: "row.id != null"      # keeps only the rows for which this is true
alphabetical: {name: en}      # searches sort by this language's alphabet, and not by bytes
search: {}      # into Postgres, found by words and filters
cache: {lookups: [category_id]}      # into Postgres, found by id and by these
---
