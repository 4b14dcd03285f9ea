#!/bin/sh
# Gitea answers a Git request that has an invalid token with status 401, but without the WWW-Authenticate header that
# RFC 9110 requires for that status. A client that selects its error by the challenge then names the wrong cause. JGit,
# for example, reports "authentication not supported" for a revoked token.
#
# Affects Gitea 1.25.5. Workaround: treat every 401 as a rejection of the credentials.
#
# Expected: a challenge in both responses.
# Observed:
#   no credentials: 401 Basic realm="Gitea"
#   invalid token: 401
set -eu

work=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server"; wait; rm -rf "$work"' EXIT
cd "$work"
micromamba create --quiet --yes --prefix "$work/env" --channel conda-forge gitea=1.25.5 >/dev/null
url=http://127.0.0.1:23941
cat >app.ini <<INI
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = ${url##*:}
DISABLE_SSH = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
INI
gitea="$work/env/bin/gitea --work-path=$work --config=$work/app.ini"
$gitea web >log 2>&1 &
server=$!
curl -fs --retry 120 --retry-delay 1 --retry-connrefused "$url/api/v1/version" >/dev/null
$gitea admin user create --username=ann --email=ann@example.com --password=example-password \
  --must-change-password=false >/dev/null
curl -fs -u ann:example-password "$url/api/v1/user/repos" -d name=shop -d private=true >/dev/null

fetch() {
  curl -s -o /dev/null -w '%{http_code} %header{www-authenticate}\n' "$@" \
    "$url/ann/shop.git/info/refs?service=git-upload-pack" | sed 's/ $//'
}
seen="no credentials: $(fetch)
invalid token: $(fetch -u "git:$(printf %040d 0)")"
echo "$seen"
[ "$seen" = 'no credentials: 401 Basic realm="Gitea"
invalid token: 401' ]
