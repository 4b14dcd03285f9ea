# UNTESTED: this example has never been run against Hetzner Cloud.
# Assigns a Floating IP to the server that holds the address.
apiVersion: skep.dev/v1
kind: FloatingAddress
metadata:
  name: public
spec:
  address: 203.0.113.10
  interface: eth0
  onMove:
    image: registry.example.com/on-move:1
    environment:
      FLOATING_IP_ID: "4711"
    secrets:
      TOKEN: hetzner_token
    timeout: 30s
    command:
      - sh
      - -euc
      - |
        server=${SKEP_NODE_LABEL_SERVER_ID:?the node needs the label server-id}
        # The token is not an argument, which would be visible to all users of the host.
        api() {
          path=$1 && shift
          echo "Authorization: Bearer $TOKEN" |
            curl -fsS --max-time 10 -H @- "$@" "https://api.hetzner.cloud/v1/floating_ips/$FLOATING_IP_ID$path"
        }
        response=$(api "")
        [ "$(printf %s "$response" | jq .floating_ip.server)" != "$server" ] || exit 0
        response=$(api /actions/assign --json "{\"server\": $server}")
        action() { printf %s "$response" | jq -r ".action.$1"; }
        while [ "$(action status)" = running ]; do
          sleep 1
          response=$(api "/actions/$(action id)")
        done
        [ "$(action status)" = success ] || { action error.message; exit 1; }
