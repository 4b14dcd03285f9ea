#!/bin/sh
# The results page. It responds even when the database is unavailable, so that the health check passes.
printf 'Content-Type: text/html\r\n\r\n'
result=$(skep-sql <<SQL
SELECT format('Cats %s, dogs %s', count(*) FILTER (WHERE vote = 'a'), count(*) FILTER (WHERE vote = 'b')) FROM votes
SQL
)
cat <<HTML
<!doctype html>
<title>Cats or dogs?</title>
<meta http-equiv="refresh" content="1">
<p>${result:-There are no votes yet, or the database is unavailable.}</p>
HTML
