# One order as its page shows it: who, where to, what, and what has been paid.
view: order_summary
from: public.orders
fields:
  id:
  status: {as: keyword}
  total:
  note:
  placed_at: {column: created_at}
  customer:
    one: public.customers
    on: {id: customer_id}
    fields:
      id:
      name:
      country: {as: keyword}
      tier:
  ship_to:
    one: public.addresses
    on: {id: ship_to}
    fields: {street: , city: , country: {as: keyword}}
  items:
    many: public.order_items
    on: {order_id: id}
    order_by: line_no
    fields:
      line_no:
      qty:
      price:
      product:
        one: public.products
        on: {id: product_id}
        fields:
          sku: {as: keyword}
          name:
          category: {one: public.categories, on: {id: category_id}, fields: {name: {as: keyword}}}
  item_count: {count: items}
  quantity: {sum: items.qty}
  payments:
    many: public.payments
    on: {order_id: id}
    order_by: [paid_at, id]
    fields: {id: , method: {as: keyword}, amount: , settled: , paid_at: }
  paid: {sum: payments.amount}
  large: {cel: "doc.total > 1000.0"}
where: "doc.status != 'draft'"
search: {settings: {number_of_shards: 1}}
cache: {ttl: 24h, lookups: [customer_id]}
