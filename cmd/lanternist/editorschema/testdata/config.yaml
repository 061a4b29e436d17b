# Each kind of value, and each short form. A variable has its name as its value.
source: {url: "postgres://h/db", tables: [public.a], slot: a, create: true, spool: 1GiB, schema_check: 5s}
views: [a.yaml]
log: {level: info}
snapshot: {workers: 2}
http: {token: "${a}"}
---
source: {url: "postgres://h/db", tables: [public.a]}
views: {files: [a.yaml]}
events:
  outbox: {table: public.a}
  consumers:
    a: {types: {a.b: 1}, to: {webhook: "https://h", headers: {a: b}}, pattern: {type: [a]}}
    b: {types: [a.b, {a.c: 1}], to: "https://h"}
    c: {types: a.b, queue: {}}
---
source: {url: "postgres://h/db", tables: [public.a]}
views: [a.yaml]
events: {outbox: [{table: public.a}]}
environments:
  LANTERNIST_ENV: {redis: {url: "redis://h"}}
