# Logs the phases of a member outside the cluster, with the machine's uptime and the member's address.
log() {
  address=$(ip -o -4 address | sed -n 's|.* inet \(10\.99\.0\.[0-9]*\)/.*|\1|p' | head -n 1)
  read -r now _ </proc/uptime
  echo "$now $1 $MEMBER $address" >>/shared/members.log
}
if [ "$1" = pre_stop ]; then
  log STOPPING
  exit
fi
log STARTING
# The log precedes the file, so skep cannot find a member ready before the history does.
while sleep 5; do
  log READY
  : >/dev/shm/ready
done
