#!/bin/sh
# Runs the example on the database in DATABASE_URL, until Ctrl-C. docs/guides/fulfilment.md shows what to try.
set -eu
cd "$(dirname "$0")"
: "${DATABASE_URL:?set it to the URL of an empty database}"

lanternist migrations apply >/dev/null
installed=$(psql "$DATABASE_URL" -At -c "SELECT to_regnamespace('fulfilment')")
[ -n "$installed" ] || psql "$DATABASE_URL" -q -1 -v ON_ERROR_STOP=1 -f schema.sql

python3 -u services.py &
trap 'kill $!' EXIT
trap exit INT TERM
lanternist dev --processes --relays
