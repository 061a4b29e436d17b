# This view has no rules, so it does not exist for customers.
view: customers
from: public.customers
fields: {id: , name: , email: }
cache: {}
