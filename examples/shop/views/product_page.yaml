# A product with its category path and the orders that contain it (through the link table order_items).
view: product_page
from: public.products
fields:
  id:
  sku: {as: keyword}
  name:
  price:
  tags: {as: keyword}
  attributes:
  updated_at:
  category:
    one: public.categories
    on: {id: category_id}
    fields:
      id:
      name: {as: keyword}
      parent: {one: public.categories, on: {id: parent_id}, fields: {id: , name: {as: keyword}}}
  sold:
    many: public.order_items
    on: {product_id: id}
    hidden: true
    fields: {qty: }
  times_sold: {count: sold}
  pieces_sold: {sum: sold.qty}
search:
cache: {lookups: [sku, category_id]}
