view: forum
from: posts
where: "!row.draft"
fields:
  title:
  body:
  written:
  voters: {many: votes, on: {post_id: id}, value: member}
search: {}
cache: {}
