view: products
from: public.products
fields: {id: , name: , brand: {as: keyword}, price: , added: , place: {as: geo_point}}
search: {}
text: {language: english, fields: {name: 3, brand: 1}, synonyms: [[sofa, couch]]}
