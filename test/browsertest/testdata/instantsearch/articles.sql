CREATE TYPE color AS ENUM ('red', 'green', 'blue');

CREATE TABLE articles (
    id       integer PRIMARY KEY,
    tenant   uuid NOT NULL,
    name     text NOT NULL,
    brand    text,
    tags     text[] NOT NULL,
    color    color,
    room     text NOT NULL,
    kind     text NOT NULL,
    size     text NOT NULL,
    price    numeric(8, 2) NOT NULL,
    in_stock boolean NOT NULL
);

-- The user's tenant has over 1,000 brands, so one facet cannot list them all. The last one is Zénith.
INSERT INTO articles
SELECT i, '00000000-0000-4000-8000-00000000000a',
       (ARRAY['Desk lamp', 'Oak chair', '<img class=injected src=x> Lamp &amp; "shade"', 'Clamp', 'Wall clock'])[1 + i % 5] || ' ' || i,
       CASE WHEN i = 1700 THEN 'Zénith' WHEN i > 650 THEN 'Maker ' || 1000 + i
            ELSE (ARRAY['Oakline', 'Oakline', 'Oakline', '-5 Degrees', '-5 Degrees', '<img class=injected src=x>', 'A: "B", C*', NULL])[1 + i % 8] END,
       array_remove(ARRAY[CASE WHEN i % 3 > 0 THEN 'new' END, CASE WHEN i % 7 < 5 THEN 'sale' END, CASE WHEN i % 11 = 0 THEN 'handmade' END], NULL),
       (ARRAY['red', 'red', 'red', 'green', 'blue', 'red', NULL])[1 + i / 3 % 7]::color,
       (ARRAY['Home', 'Home', 'Home', 'Garden'])[1 + i / 7 % 4], (ARRAY['Indoor', 'Indoor', 'Outdoor'])[1 + i / 11 % 3],
       (ARRAY['Large', 'Small'])[1 + i / 13 % 2], 2.5 + i * 37 % 400 / 4.0, i % 13 > 1
FROM generate_series(1, 1700) i;

-- Another tenant has the most frequent value of each list, and the highest price.
INSERT INTO articles
SELECT i, '00000000-0000-4000-8000-00000000000b', 'Secret lamp', 'Secret brand', '{Secret,new}', 'red', 'Secret', 'Secret', 'Secret', 999, true
FROM generate_series(2001, 2300) i;
