# A category with its parent, its children and its products.
view: category_page
from: public.categories
fields:
  id:
  name:
  parent: {one: public.categories, on: {id: parent_id}, fields: {id: , name: {as: keyword}}}
  children: {many: public.categories, on: {parent_id: id}, order_by: id, fields: {id: , name: {as: keyword}}}
  products:
    many: public.products
    on: {category_id: id}
    order_by: [-price, sku]
    limit: 20
    fields: {id: , sku: {as: keyword}, name: , price: }
  product_count: {count: products}
search:
cache:
