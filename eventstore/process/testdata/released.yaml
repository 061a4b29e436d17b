process: released
start: begun
key: data.id
columns: {total: "numeric(12,2)", charge: text}
lock: "'order-' + key"
on: {changed: {set: {total: data.total}}}
steps:
  - reserve: {sql: {function: a.reserve}, until: {reserved: }, undo: {sql: {function: a.release}}}
  - charge:
      http: {service: s, post: "'/charges'", body: {amount: state.total}}
      keep: {charge: answer.id}
      undo: {http: {service: s, post: "'/refunds'", body: {charge: state.charge}}}
  - ship: {emit: {requested: }, until: {shipped: }, within: 2h, undo: {emit: {withdrawn: }}}
