SELECT s.day || ':' || replace(replace(s.country, '%', '%25'), ':', '%3A'), to_jsonb(s)
FROM (SELECT (created_at AT TIME ZONE 'Europe/Oslo')::date AS day, country,
             count(*) AS orders, count(DISTINCT customer_id) AS customers,
             sum(total) AS revenue, avg(total) AS average, max(total) AS largest
      FROM orders
      WHERE status NOT IN ('draft', 'cancelled')
      GROUP BY 1, 2) s
