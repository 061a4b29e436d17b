-- Rows for the tables of django-oscar. A required column that they leave out gets a blank value, as in Django.
DO $$ DECLARE c record; BEGIN
  FOR c IN SELECT * FROM information_schema.columns
             JOIN (VALUES ('text', ''''''), ('varchar', ''''''), ('bool', 'true'), ('timestamptz', 'moment()'),
                          ('numeric', 'random() * 100'), ('int4', '0'), ('int2', '0')) d (udt_name, value) USING (udt_name)
            WHERE table_schema = 'public' AND is_nullable = 'NO' AND is_identity = 'NO' LOOP
    EXECUTE format('ALTER TABLE %I ALTER %I SET DEFAULT %s', c.table_name, c.column_name, c.value);
  END LOOP;
END $$;

INSERT INTO auth_user (id, username, password, first_name, last_name, email)
SELECT n, prose(1) || n, md5('p' || n) || md5('q' || n), prose(1), prose(1), prose(1) || n || '@example.com' FROM generate_series(1, scaled(4000)) n;
INSERT INTO partner_partner (id, code, name) VALUES (1, 'publisher', 'Publisher');
INSERT INTO catalogue_productclass (id, name, slug) VALUES (1, 'Book', 'book');
INSERT INTO catalogue_product (id, structure, upc, title, slug, description, product_class_id)
SELECT n, 'standalone', 9780000000000 + n, prose(4), replace(prose(4), ' ', '-'), prose(pick(150)), 1 FROM generate_series(1, scaled(4000)) n;
INSERT INTO partner_stockrecord (id, product_id, partner_id, partner_sku, price_currency, price, num_in_stock)
SELECT id, id, 1, upc, 'EUR', random() * 100, pick(50) FROM catalogue_product;
INSERT INTO order_order (id, number, currency, status, shipping_method, user_id, site_id)
SELECT n, 100000 + n, 'EUR', 'Complete', 'Free shipping', pick(scaled(4000)), 1 FROM generate_series(1, scaled(5000)) n;
INSERT INTO order_line (order_id, product_id, stockrecord_id, partner_id, partner_name, partner_sku, title, upc, quantity, status)
SELECT l.order_id, p.id, p.id, 1, 'Publisher', upc, title, upc, pick(3), 'Shipped'
  FROM (SELECT pick(scaled(5000)), pick(scaled(4000)) FROM generate_series(1, scaled(12000))) l (order_id, id) JOIN catalogue_product p USING (id) ORDER BY 1, 2;
ANALYZE;
