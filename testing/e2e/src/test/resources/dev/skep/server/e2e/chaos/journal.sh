# Appends entries to the volume, and then acknowledges each outside the cluster with the machine's uptime.
trap exit TERM
read -r writer </proc/sys/kernel/random/uuid
count=0
# Rounds send only the changed blocks of a large file, so the padding makes the entries depend on the redo log.
[ -e /data/entries ] || printf '%100000s\n' '' >>/data/entries
while sleep 0.5; do
  entry=$writer/$((count += 1))
  # A full disk can leave a part of a line, so each entry has a separator on both sides.
  echo " $entry" >>/data/entries || continue
  read -r now _ </proc/uptime
  echo "$now $NODE $entry" >>/shared/journal.log
  # Makes rounds and switchovers long enough for a fault to hit them.
  if [ -e /shared/churn ] && [ $((count % 8)) = 0 ]; then dd if=/dev/urandom of=/data/ballast bs=1M count=20 2>/dev/null; fi
done
