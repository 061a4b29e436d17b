view: kinds
from: kinds
fields:
  id:
  name:
  big:
  number:
  price:
  round:
  exact:
  single:
  double:
  cash:
  flag:
  bytes:
  day:
  doc:
  place:
  pairs:
  matrix:
  docs:
  places:
  span:
  up: {one: kinds, on: {id: parent}, fields: [name, big]}
  up_name: {one: kinds, on: {id: parent}, value: name}
  path: {ancestors: kinds, on: {id: parent}, parent: parent, value: name}
  children: {many: kinds, on: {parent: id}, fields: [id, big]}
  bigs: {many: kinds, on: {parent: id}, value: big}
  matrices: {many: kinds, on: {parent: id}, value: matrix}
  count: {count: children}
  sum: {sum: children.big}
  avg: {avg: children.id}
  least: {min: children.name}
  names: {merge: children.name, by: set}
  last: {merge: children, by: last_writer, at: id, source: name}
  greatest: {merge: children.big, cel: "a > b ? a : b"}
  long: {cel: "row.id + 0.5 + 1234567890123456789"}
  infinite: {cel: "double(row.id) * double('Infinity')"}
  maybe: {cel: "row.id == 1 ? 'one' : null"}
  list: {cel: "[row.big, 1]"}
  lists: {cel: "[[row.big], [1]]"}
  map: {cel: "{'a': row.big}"}
cache: {lookups: [big, [up.name, flag]]}
search: {}
---
view: groups
from: kinds
group_by: {parent: , name: }
fields: {parent: , name: , size: {count: rows}, most: {max: rows.price}}
cache: {}
---
view: mixed
union:
  whole:
    from: kinds
    fields: {id: , values: {column: matrix}, up: {one: kinds, on: {id: parent}, fields: [name]}, only: {column: name}}
  customer:
    from: customers
    fields:
      id: {cel: "row.id * 9007199254740993"}
      values: {many: order_items, on: {id: id}, value: id}
      up: {one: customers, on: {id: id}, fields: [name, email]}
cache: {}
---
# The view and its fields have awkward names.
view: views
from: kinds
fields:
  class: {column: id}
  new: {column: id}
  __proto__: {column: id}
  constructor: {column: id}
  "1st": {column: id}
  "a \"b\" \\ */ é😀\u2028": {column: name}
  "`${x}`": {column: pairs}
  a b: {one: kinds, on: {id: parent}, fields: [id]}
  a_b: {one: kinds, on: {id: parent}, fields: [name]}
  é: {one: kinds, on: {id: parent}, fields: [big]}
search: {}
---
{view: json, from: kinds, fields: [doc], cache: {}}
