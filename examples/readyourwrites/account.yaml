view: account
from: public.accounts
fields:
  id:
  owner: {as: keyword}
  balance:
  revision:
  entries: {many: public.entries, on: {account: id}, hidden: true}
  moved: {sum: entries.amount}
version: revision
search:
cache: {lookups: [owner]}
