#!/bin/sh
# The voting page. A POST request with vote=a or vote=b adds a vote to the queue.
voter=$(echo "$HTTP_COOKIE" | sed -n 's/.*voter_id=\([0-9a-f-]*\).*/\1/p')
voter=${voter:-$(cat /proc/sys/kernel/random/uuid)}

page() { # Sends the page and exits. $1 = the HTTP status, $2 = the message.
  printf 'HTTP/1.0 %s\r\nContent-Type: text/html\r\nSet-Cookie: voter_id=%s\r\n\r\n' "$1" "$voter"
  cat <<HTML
<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<style>$(cat /srv/style.css)</style>
<title>Cats or dogs?</title>
<main>
<h1>Cats or dogs?</h1>
<p>$2</p>
<form method="post">
<button class="cats" name="vote" value="a">Cats</button>
<button class="dogs" name="vote" value="b">Dogs</button>
</form>
<footer>Served by container $(cat /proc/sys/kernel/hostname)</footer>
</main>
HTML
  exit
}

[ "$REQUEST_METHOD" = POST ] || page '200 OK' 'Pick one. You can change your vote at any time.'
read -r -n "$CONTENT_LENGTH" form
case $form in
  vote=a) choice=cats ;;
  vote=b) choice=dogs ;;
  *) page '400 Bad Request' 'Invalid vote: use vote=a or vote=b.' ;;
esac
queue_length=$(timeout 30 redis-cli -h redis RPUSH votes "{\"voter_id\": \"$voter\", \"vote\": \"${form#vote=}\"}")
case $queue_length in
  '' | *[!0-9]*) page '503 Service Unavailable' 'The vote queue is unavailable. Try again later.' ;;
  *) page '200 OK' "Thank you for voting for $choice." ;;
esac
