view: visits
from: public.visits
fields: {id: , shop: }
cache: {lookups: [shop]}
