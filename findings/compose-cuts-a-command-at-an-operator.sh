#!/bin/sh
# Docker Compose silently drops everything from the first shell operator on in a command that is written as a string.
# It neither runs a shell nor passes the operator as an argument, so 'migrate && serve' only migrates, and exits with 0.
#
# Affects Docker Compose 5.5.1. No engine is needed. Workaround: write [sh, -c, "migrate && serve"].
#
# Expected: the words migrate, &&, and serve, or an error.
# Observed:
#   migrate && serve      ["migrate"]
#   serve > /dev/null     ["serve"]
#   serve --url a?b=1&c   ["serve","--url","a?b=1"]
set -eu

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
micromamba create --quiet --yes --prefix "$work/env" --channel conda-forge docker-compose=5.5.1 >/dev/null
compose=$(find env -name docker-compose ! -type d | head -n 1)

seen=$(
  for command in 'migrate && serve' 'serve > /dev/null' 'serve --url a?b=1&c'; do
    printf 'name: app\nservices: {web: {image: web, command: "%s"}}\n' "$command" >compose.yml
    words=$("$compose" config --format json | tr -d ' \n' | sed 's/.*"command":\(\[[^]]*\]\).*/\1/')
    printf '%-22s%s\n' "$command" "$words"
  done
)
echo "$seen"
[ "$seen" = 'migrate && serve      ["migrate"]
serve > /dev/null     ["serve"]
serve --url a?b=1&c   ["serve","--url","a?b=1"]' ]
