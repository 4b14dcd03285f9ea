# Keeps the A record of www.example.com on a node that can serve, with dynamic DNS updates (RFC 2136).
apiVersion: skep.dev/v1
kind: FloatingAddress
metadata:
  name: www
spec:
  onMove:
    image: registry.example.com/on-move:1
    environment:
      SERVER: ns.example.com
      ZONE: example.com.
      RECORD: www.example.com.
      TTL: "30"
      KEY_NAME: update-key
    secrets:
      KEY: dns_update_key
    # Must be longer than the TTL.
    timeout: 1m
    command:
      - sh
      - -euc
      - |
        address=${SKEP_NODE_LABEL_PUBLIC_IP:-${SKEP_NODE_IPV4:?the node has no IPv4 address}}
        # /run/skep is in memory. An argument would be visible to all users of the host.
        echo "hmac-sha256:$KEY_NAME:$KEY" >/run/skep/key
        # With TCP (-v), an unreachable server is reported quickly.
        knsupdate -v -t 5 -r 1 -k /run/skep/key <<END
        server $SERVER
        zone $ZONE
        update delete $RECORD A
        update add $RECORD $TTL A $address
        send
        END
        # A drained node serves until this hook ends, so wait for the caches to expire.
        sleep "$TTL"
