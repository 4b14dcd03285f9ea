#!/bin/sh
# A CGI program that logs the delivery of a POST request outside the cluster, and responds after a delay. The request's
# body has its ID and the delay in seconds.
read -r id delay || exit
echo "$id $(date +%s) $(hostname)" >>/shared/orders.log || exit
sleep "$delay"
printf 'Content-Type: text/plain\r\n\r\naccepted %s\n' "$id"
