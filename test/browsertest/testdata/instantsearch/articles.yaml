from: public.articles
fields:
  id:
  tenant:
  name:
  brand: {as: keyword}
  tags: {as: keyword}
  color:
  price:
  in_stock:
  level0: {cel: "row.room", as: keyword}
  level1: {cel: "row.room + ' > ' + row.kind", as: keyword}
  level2: {cel: "row.room + ' > ' + row.kind + ' > ' + row.size", as: keyword}
text: {language: english, fields: [name]}
contains: [brand]
access:
  - rule: tenant
    rows: {tenant: user.tenant}
    fields: all
