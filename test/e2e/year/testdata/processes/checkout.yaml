process: checkout
start: checkout.requested
key: data.key
columns: {declined: boolean}
steps:
  - reserve:
      sql: {function: ledger.reserve, with: {key: key}}
      undo: {sql: {function: ledger.release, with: {key: key}}}
  - charge:
      http: {service: bank, post: "'/charges'", body: {reference: key, declined: state.declined}}
      undo: none
