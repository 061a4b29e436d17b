casts:
  - {from: 1, to: 2, set: {delivery: "'standard'"}}
