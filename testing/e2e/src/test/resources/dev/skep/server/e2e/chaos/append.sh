#!/bin/sh
# A CGI program that inserts the row in the query string, and then prints all rows. Like most applications, it creates
# its table if there is none, so an empty volume causes no error.
export PGHOST=db PGUSER=postgres PGPASSWORD=postgres PGCONNECT_TIMEOUT=30 PGOPTIONS='-c client_min_messages=warning'
if output=$(psql -qAtX -v ON_ERROR_STOP=1 -c 'create table if not exists ledger (n int)' \
  -c "insert into ledger values ($QUERY_STRING)" -c "@QUERY@" 2>&1); then
  printf 'Content-Type: text/plain\r\n\r\n%s\n' "$output"
else
  printf 'Status: 500 Internal Server Error\r\n\r\n%s\n' "$output"
fi
