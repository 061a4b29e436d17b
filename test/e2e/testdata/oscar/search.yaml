# The fields of Oscar's ProductIndex that its search page uses.
view: shop_search
from: public.catalogue_product
where: "row.is_public && !has(row.parent_id)"
fields:
  id:
  upc: {as: keyword}
  title:
  description:
  rating:
  date_created:
  product_class: {one: public.catalogue_productclass, on: {id: product_class_id}, value: name}
  price: {one: public.partner_stockrecord, on: {product_id: id}, order_by: id, value: price}
search: {}
text:
  language: english
  fields: {title: 3, upc: 3, description: 1}
