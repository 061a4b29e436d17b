{view: empty, from: orders, fields: [id], cache: , access: }
---
{view: mapping, from: orders, fields: [id], cache: , access: {rule: a, rows: all, fields: all}}
---
view: shapes
from: orders
fields: [id, status]
cache:
access:
  - all
  - {}
  - {rule: Two Words, rows: {}, fields: []}
  - {rule: a, rows: [status], fields: id}
  - {rule: a, row: {id: user.id}, fields: all, history: true}
---
view: expressions
from: orders
fields: [id, status]
cache:
access:
  - {rule: a, when: "'staff'", rows: {status: paid}, fields: all}
  - {rule: b, when: "row.status == 'paid'", rows: {id: jwt.sub}, fields: all}
  - {rule: c, when: , rows: {status: [paid, shipped], id: }, fields: all}
  - {rule: d, when: "user.id ==", rows: {id: 1.5, status: user}, fields: all}
