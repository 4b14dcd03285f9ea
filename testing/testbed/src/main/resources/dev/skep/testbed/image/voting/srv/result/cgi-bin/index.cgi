#!/bin/sh
# The results page. It responds even when the database is unavailable, so that the health check passes.
printf 'Content-Type: text/html\r\n\r\n'
result=$(skep-sql <<SQL
SELECT format('Cats %s, dogs %s', count(*) FILTER (WHERE vote = 'a'), count(*) FILTER (WHERE vote = 'b')) FROM votes
SQL
)
cats=$(echo "$result" | sed -n 's/^Cats \([0-9]*\),.*/\1/p')
dogs=$(echo "$result" | sed -n 's/.*, dogs \([0-9]*\)$/\1/p')
total=$((${cats:-0} + ${dogs:-0}))

bar() { # Prints one result bar. $1 = the label, $2 = the CSS class, $3 = the number of votes.
  percent=0
  [ "$total" -eq 0 ] || percent=$(((200 * $3 + total) / (2 * total)))
  echo "<div class=\"label\"><span>$1</span><span>$percent%</span></div>"
  echo "<div class=\"bar\"><div class=\"$2\" style=\"width: $percent%\"></div></div>"
}

cat <<HTML
<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<style>$(cat /srv/style.css)</style>
<meta http-equiv="refresh" content="1">
<title>Cats or dogs? Results</title>
<main>
<h1>Results</h1>
<p>${result:-There are no votes yet, or the database is unavailable.}</p>
$(bar Cats cats "${cats:-0}")
$(bar Dogs dogs "${dogs:-0}")
<footer>Served by container $(cat /proc/sys/kernel/hostname)</footer>
</main>
HTML
