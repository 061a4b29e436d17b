# Each key and form of the schema. The documents are small, because each is parsed many times.
process: p
start: a.b
key: data.id
steps: [{s: {emit: {a.c: null}, undo: none}}]
versions: {a.b: 2}
start_from: end
early: 1h
metadata: [tenant]
moved: {old: s}
---
metadata: []
process: p
start: a.b
key: {a.b: data.id}
steps: [{s: {emit: {a.c: null}, undo: none}}]
columns: {a: text}
lock: key
rows: {r: {public.t: key}}
completed: {name: done}
undone: {emit: {a.d: {id: key}, to: key}}
---
process: p
start: a.b
key: data.id
columns: {a: text}
steps:
  - s:
      sql: {function: a.b, with: {a: key}}
      undo: {sql: {function: a.c}}
      keep: {a: answer.a}
      retry: {attempts: 2, first: 1s, max: 9d}
      refuse: {when: "true", reason: key, undo: true}
---
process: p
start: a.b
key: data.id
steps:
  - s: {http: {service: a, post: key, body: key}, undo: {http: {service: a, delete: key}}}
  - t: {http: {service: a, put: key}, undo: {http: {service: a, patch: key}}}
---
process: p
start: a.b
key: data.id
columns: {a: text}
steps:
  - s: {emit: {a.c: null}, undo: {emit: {a.f: null}}, until: {a.d: {keep: {a: key}}}, unless: {a.e: key}, within: 1h, deadline: state.a}
---
process: p
start: a.b
key: data.id
columns: {a: text}
lock: [key]
steps:
  - s: {at: state.a, when: "true"}
  - t: {parallel: [{u: {emit: {a.c: null}, undo: none}}]}
---
process: p
start: a.b
key: data.id
columns: {a: text}
steps: [{s: {emit: {a.c: null}, undo: none}}]
on:
  a.d: {when: "true", set: {a: key}, emit: {a.c: null}, to: completed, reason: key}
  a.e: [{stuck: key}]
---
process: p
start: a.b
key: data.id
columns: {a: text}
states:
  s:
    do: {emit: {a.c: null}, undo: none}
    after: {1h: {set: {a: key}, emit: {a.c: null}, to: completed, reason: key}, 2h: {stuck: key}}
---
process: p
start: a.b
key: data.id
columns: {a: text}
states:
  s:
    do: {sql: {function: a.b}, undo: none}
    at: {t: {time: state.a, set: {a: key}, emit: {a.c: null}, to: completed, reason: key}, u: {time: state.a, stuck: key}}
---
process: p
start: a.b
key: data.id
columns: {a: text}
states:
  s:
    do: {http: {service: a, get: key}, undo: none, keep: {a: answer.a}, retry: {}, refuse: [{when: "true"}]}
    on: {a.d: {to: completed}}
