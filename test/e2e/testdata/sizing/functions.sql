-- Random data that is the same in each run. The test defines scaled(n), the number of rows.
SELECT setseed(0);

CREATE FUNCTION pick(n int) RETURNS int LANGUAGE sql AS 'SELECT 1 + floor(random() * n)::int';

CREATE FUNCTION moment() RETURNS timestamptz LANGUAGE sql AS $$ SELECT timestamptz '2025-01-01Z' + random() * interval '365 days' $$;

-- prose draws from 30,000 words by Zipf's law. Frequent words are short.
CREATE FUNCTION prose(words int) RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(translate(left(md5(rank::text), 2 + (ln(rank) * 0.7)::int), '0123456789', 'ilmnoprstu'), ' ')
    FROM (SELECT (30000 ^ random())::int FROM generate_series(1, words)) r (rank)
$$;
