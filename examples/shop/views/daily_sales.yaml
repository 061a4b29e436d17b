# The sales of one day to one country. Drafts and cancelled orders do not count.
view: daily_sales
from: public.orders
group_by: {day: "day(created_at, Europe/Oslo)", country: }
rows: {where: "!(row.status in ['draft', 'cancelled'])"}
fields:
  day:
  country: {as: keyword}
  orders: {count: rows}
  customers: {count: rows.customer_id, distinct: true}
  revenue: {sum: rows.total}
  average: {avg: rows.total}
  largest: {max: rows.total}
search:
cache:
