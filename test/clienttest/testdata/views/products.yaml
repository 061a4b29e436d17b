view: products
from: public.products
fields:
  id:
  name:
  brand: {as: keyword}
  price:
  added:
  place: {as: geo_point}
  siblings: {many: public.products, on: {brand: brand}, fields: [id, name]}
search: {mappings: {siblings: {type: nested}}}
text: {language: english, fields: {name: 3, brand: 1}, synonyms: [[sofa, couch]]}
contains: [name]
