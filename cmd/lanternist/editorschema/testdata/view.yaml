# Each key and form of the schema. The documents are small, because each is parsed many times.
{view: a, from: t, fields: [id], where: "true", alphabetical: {id: sv}, contains: [id], version: id, search: {dynamic: strict}, access: prepared}
---
- {view: a, from: t, fields: [{a: {merge: j.a, by: set}}], postgres: {language: english, indexes: [a, [a, b]]}}
---
{view: a, from: t, fields: [a], group_by: a, rows: {where: "true", fields: [a]}, cache: {ttl: 1h, lookups: [a]}}
---
{view: a, from: t, fields: [a], group_by: [{a: b}], search: {settings: {a: b}, analysis: {a: b}, mappings: {a: b}, dynamic: false}}
---
{view: a, union: {a: {from: t, fields: [a], where: "true"}}, search: {}, text: {fields: [a], language: english}}
---
view: a
from: t
schemas: {like: "t_*", field: tenant}
fields: {id: {column: a, as: keyword, hidden: true}, b: {cel: row.a}}
search:
text: {fields: {a: 2, b: null}, synonyms: [[sofa, couch]], boost: a, shared_statistics: true}
embedding: {embedder: e, document: "{a}", query: "{text}", max_bytes: 9, model: m, dimensions: 3, min_similarity: 0.5}
---
{view: a, from: t, fields: [a], search: {}, access: [{rule: a, rows: all, fields: all, history: true}]}
---
{view: a, from: t, fields: [a], search: {}, access: [{rule: a, when: "true", rows: {a: user.id}, fields: [a]}]}
---
{view: a, from: t, fields: [a], search: {}, access: [{rule: a, rows: {any: [{a: user.id}, {any: user.id}]}, fields: all}]}
---
view: a
from: t
search:
fields:
  a: {one: u, on: {id: a}, fields: [a], when: "true", where: "true"}
  b: {many: u, through: l, on: {a: id}, to: {id: b}, through_where: "true", value: a, order_by: a, limit: 3}
  c: {ancestors: u, on: {id: a}, parent: p, value: a}
  d: {many: u, on: {a: id}, key: k, value: v}
  e: {many: u, on: {a: id}, fields: [a], as: nested}
---
view: a
from: t
search:
fields: {a: {count: j.a, distinct: true}, b: {sum: j.a}, c: {avg: j.a}, d: {min: j.a}, e: {max: j.a}, f: {list: j.a}}
---
view: a
from: t
search:
fields:
  a: {merge: j.a, by: last_writer, at: t}
  b: {merge: j.a, by: preference, source: s, prefer: [a, b]}
  c: {merge: j.a, by: counter, source: s}
  d: {merge: j.a, by: set, removed: r, tag: t}
