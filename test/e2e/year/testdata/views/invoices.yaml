view: invoices
schemas: {like: "tenant_*", field: tenant}
from: invoices
fields: {rev: }
postgres: {}
