# A parcel, found by its tracking number, with the order and the customer behind it.
view: shipment_tracking
from: public.shipments
fields:
  tracking:
  carrier: {as: keyword}
  weight_kg:
  parcels:
  shipped_at:
  delivered_at:
  order:
    one: public.orders
    on: {id: order_id}
    fields:
      id:
      status: {as: keyword}
      customer: {one: public.customers, on: {id: customer_id}, fields: {name: , country: {as: keyword}}}
      skus: {many: public.products, through: public.order_items, on: {order_id: id}, to: {id: product_id}, order_by: sku, value: sku}
search:
cache: {lookups: [order_id]}
