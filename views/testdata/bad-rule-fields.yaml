view: fields
from: orders
fields:
  id:
  status: {as: text}
  total:
  note:
  owner: {column: customer_id, hidden: true}
  customer: {one: customers, on: {id: customer_id}, fields: [name, country]}
  items: {many: order_items, on: {order_id: id}, fields: [product_id]}
search:
  mappings:
    items: {type: nested}
    customer.name: {type: keyword, normalizer: lowercase}
    customer: {properties: {country: {null_value: none}}}
access:
  - rule: names
    rows: {staus: user.a, owner: user.id, tenant: user.tenant}
    fields: [id, customer.nmae, note.gift, all, customer.*, status.keyword]
  - rule: types
    rows: {total: user.a, note: user.a, customer: user.a}
    fields: all
  - rule: mappings
    rows:
      status: user.a
      items.product_id: user.a
      customer.name: user.a
      customer.country: user.a
    fields: all
