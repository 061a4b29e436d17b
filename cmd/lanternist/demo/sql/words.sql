-- The word lists of the plausible shop, and the functions that its first rows and its traffic share.
-- Series, carriers and streets are invented. Names of persons are random pairs of common names.
CREATE SCHEMA demo;

-- pick returns a random member of a list with commas.
CREATE FUNCTION demo.pick(list text) RETURNS text LANGUAGE sql AS $$
    SELECT split_part(list, ',', 1 + floor(random() * cardinality(string_to_array(list, ',')))::int) $$;

-- roll returns a random number from 1 to n.
CREATE FUNCTION demo.roll(n bigint) RETURNS int LANGUAGE sql AS $$ SELECT 1 + floor(random() * n)::int $$;

CREATE VIEW demo.countries (country, language, given_names, family_names, cities, streets, street_format) AS VALUES
    ('NO', 'nb', 'Ingrid,Sindre,Åse,Eirik,Maren,Håkon,Tuva,Jørgen,Solveig,Vegard,Oda,Even,Ragnhild,Torstein',
        'Bakken,Lien,Myhre,Nygård,Tangen,Sæther,Brekke,Holm,Ødegård,Vik,Fossum,Aune,Rønning,Moen',
        'Oslo,Bergen,Trondheim,Stavanger,Tromsø,Ålesund', 'Bjørkeveien,Fjordgata,Møllebakken,Skolegata,Lyngstien,Havnegata', '%s %s'),
    ('SE', 'sv', 'Elin,Oskar,Linnéa,Viktor,Maja,Nils,Ebba,Arvid,Saga,Måns,Tove,Gustav,Freja,Ludvig',
        'Lindqvist,Åkesson,Sjögren,Ekdahl,Norén,Hedlund,Dahlin,Wikander,Almgren,Rosell,Nyberg,Sandell,Öberg,Melin',
        'Stockholm,Göteborg,Malmö,Uppsala,Umeå,Lund', 'Björkvägen,Kvarngatan,Sjögatan,Ängsvägen,Hamngatan,Lindallén', '%s %s'),
    ('DE', 'de', 'Lena,Jonas,Katrin,Felix,Miriam,Tobias,Annika,Jürgen,Selin,Moritz,Greta,Emre,Frauke,Henrik',
        'Brandner,Köhler,Vogt,Lindemann,Seidel,Krüger,Albrecht,Aydın,Winkler,Böhme,Hartung,Pohl,Nowak,Reuter',
        'Berlin,Hamburg,München,Köln,Leipzig,Freiburg', 'Lindenweg,Mühlenstraße,Am Anger,Gartenstraße,Amselweg,Uferstraße', '%s %s'),
    ('FR', 'fr', 'Camille,Théo,Inès,Mathis,Chloé,Bastien,Maëlle,Karim,Océane,Rémi,Salomé,Loïc,Amina,Étienne',
        'Marchand,Lefèvre,Perrin,Carré,Benali,Roussel,Gaillard,Tessier,Meunier,Aubry,Collet,Prévost,Diallo,Barbier',
        'Paris,Lyon,Nantes,Lille,Bordeaux,Besançon', 'rue des Tilleuls,rue du Moulin,allée des Saules,quai du Port,rue Haute', '%2$s %1$s'),
    ('NL', 'nl', 'Sanne,Daan,Femke,Bram,Lotte,Joris,Noor,Thijs,Maaike,Ruben,Iris,Wouter,Yasmin,Koen',
        'Verbeek,Hoekstra,van Dam,Kuiper,Smeets,de Wit,Brouwer,Postma,Molenaar,Veenstra,Timmer,Koster,Blom,Dekker',
        'Amsterdam,Utrecht,Rotterdam,Groningen,Leiden,Delft', 'Molenstraat,Wilgenlaan,Havenkade,Dijkweg,Vlierstraat', '%s %s'),
    ('GB', 'en', 'Imogen,Callum,Priya,Owen,Harriet,Tariq,Niamh,Alfie,Rosie,Dylan,Esther,Fraser,Megan,Arjun',
        'Whitlock,Ashby,Pritchard,Okafor,Hartley,Fenwick,Mistry,Holloway,Garside,Rennie,Thackray,Lowe,Denholm,Brook',
        'London,Leeds,Bristol,Glasgow,Cardiff,Norwich', 'Orchard Lane,Mill Road,Heron Close,Quarry Street,Willow Row', '%2$s %1$s');

CREATE FUNCTION demo.street(c demo.countries) RETURNS text LANGUAGE sql AS $$
    SELECT format(c.street_format, demo.pick(c.streets), demo.roll(90)) $$;

-- add_customers registers n customers over a period that ends now. Each has an address, and every third has two.
CREATE FUNCTION demo.add_customers(n int, period interval) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    WITH placed AS MATERIALIZED (
        SELECT i, nextval('customers_id_seq') AS id, demo.pick('DE,DE,DE,NO,NO,GB,GB,FR,FR,SE,NL') AS country
        FROM generate_series(1, n) i
    ), named AS MATERIALIZED (
        SELECT i, id, country, language, c, demo.pick(given_names) || ' ' || demo.pick(family_names) AS name, demo.pick(cities) AS city
        FROM placed JOIN demo.countries c USING (country)
    ), registered AS (
        INSERT INTO customers (id, email, name, country, born, preferences, created_at)
        SELECT id, lower(translate(name, ' ÅåØøÖöæüéÉèëïı', '.aaooooaueeeeii')) || id || demo.pick('@post,@mail,@inbox') || '.example',
               name, country, CASE WHEN random() < 0.8 THEN current_date - 19 * 366 - demo.roll(55 * 365) END,
               jsonb_build_object('language', language, 'newsletter', random() < 0.4), date_trunc('second', now() - period * (n - i + 1) / n)
        FROM named
    )
    INSERT INTO addresses (customer_id, kind, street, city, country)
    SELECT id, kind, demo.street(c), city, country
    FROM named, unnest(ARRAY['home', 'work']) kind WHERE kind = 'home' OR id % 3 = 0;
END $$;

-- note returns what a customer writes at the checkout. Most write nothing.
CREATE FUNCTION demo.note() RETURNS text LANGUAGE sql AS $$
    SELECT CASE WHEN random() < 0.2 THEN demo.pick(
        'Please leave it with a neighbour.,This is a gift. Please leave out the invoice.,The doorbell is broken. Please knock.,'
        'Third floor and no lift.,Please call an hour before delivery.,Not at home on Fridays.,Use the side entrance.,'
        'Please send everything in one parcel.,As little plastic as possible please.,Leave it in the garden shed if it rains.') END $$;

-- quantity returns how many pieces a customer buys. Cheap things are more often bought in sets.
CREATE FUNCTION demo.quantity(price numeric) RETURNS int LANGUAGE sql AS $$
    SELECT CASE WHEN price < 150 AND random() < 0.3 THEN 2 * demo.roll(2) ELSE 1 END $$;

CREATE FUNCTION demo.tier(spent numeric) RETURNS customer_tier LANGUAGE sql AS $$
    SELECT CASE WHEN spent > 3000 THEN 'gold' WHEN spent > 1500 THEN 'silver' ELSE 'basic' END::customer_tier $$;

CREATE FUNCTION demo.method() RETURNS text LANGUAGE sql AS $$ SELECT demo.pick('card,card,card,card,transfer,transfer,voucher') $$;

-- shipment returns the shipment of an order. The last two arguments are shipped_at and delivered_at.
CREATE FUNCTION demo.shipment(id bigint, total numeric, timestamptz, timestamptz) RETURNS SETOF shipments LANGUAGE sql STABLE AS $$
    SELECT upper(left(carrier, 2)) || 1000000000 + id * 7368787 % 8999999999, id, carrier,
           round(0.4 + total / (25 + id % 20), 1)::float8, (ARRAY[1, 2, 3])[:1 + total::int / 600], $3, $4
    FROM (SELECT CASE WHEN total > 900 THEN 'Oxcart Freight' WHEN id % 3 = 0 THEN 'Bluefinch Express' ELSE 'Fernway Parcel' END) c (carrier) $$;
