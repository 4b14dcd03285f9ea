# Serves one request of a read-only image registry from the files in /srv.
read -r method path _
case $method in
  GET | HEAD) ;;
  *)
    # The engine tries TLS first, and falls back to plain HTTP after this response.
    printf 'HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n'
    exec cat >/dev/null
    ;;
esac
while read -r header && [ "${#header}" -gt 1 ]; do :; done
status='200 OK' type=application/octet-stream
case $path in
  /v2/) file=/dev/null ;;
  */sha256:*) file=/srv/${path##*:} ;;
  *) file=/srv$path ;;
esac
case $path in */manifests/*) type=application/vnd.docker.distribution.manifest.v2+json ;; esac
[ -e "$file" ] || status='404 Not Found' file=/dev/null
printf 'HTTP/1.1 %s\r\n' "$status"
printf '%s\r\n' "Content-Type: $type" "Content-Length: $(wc -c <"$file")" 'Connection: close' \
  "Docker-Content-Digest: sha256:$(sha256sum <"$file" | cut -c1-64)" ''
[ "$method" = HEAD ] || cat "$file"
