-- Row 1 has usual values, row 2 extreme ones, row 3 values that are no numbers, and row 4 nulls.
CREATE EXTENSION hstore;

CREATE TABLE kinds (
    id integer PRIMARY KEY, parent integer, name text NOT NULL DEFAULT '', big bigint, number oid, price numeric(15, 2),
    round numeric(2, -20), exact numeric, single real, double double precision, cash money, flag boolean, bytes bytea,
    day date, doc jsonb, place point, pairs hstore, matrix bigint[], docs jsonb[], places point[], span int4range
);

INSERT INTO kinds VALUES
    (1, NULL, 'a', 1, 1, 19.90, 0, 0.5, 0.1, 0.1, 12.34, true, '\x00ff', '2026-01-05', '{"a": [1, null]}', '(1.5,-2)', 'a=>1, b=>NULL',
     '{1,2}', '{"{}",NULL}', '{"(1,2)"}', '[1,4]'),
    (2, 1, 'b', 9223372036854775807, 4294967295, 9999999999999.99, 99e20, 0.12345678901234567890123, 3.4028235e38, 1e23, 92233720368547758.07,
     false, '', '0044-03-15 BC', '1e400', '(1e308,5e-324)', '', '{{1,NULL},{-9223372036854775808,4}}', '{{"[1]"}}', '{"(NaN,1)"}', 'empty'),
    (3, 1, 'c', -1, 0, 'NaN', 'NaN', repeat('7', 1001)::numeric, 'NaN', '-Infinity', 0, true, '', 'infinity', '"text"', '(Infinity,0)', '',
     '{}', '{}', '{NULL}', '(,)');
INSERT INTO kinds (id, parent) VALUES (4, 1);
