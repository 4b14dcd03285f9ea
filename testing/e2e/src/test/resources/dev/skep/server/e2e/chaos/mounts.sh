# Appends entries to each given directory below /data. It then acknowledges the entry outside the cluster, with the
# machine's uptime and the name of the directory's volume, which a bind mount lacks.
read -r writer </proc/sys/kernel/random/uuid
count=0
for mount; do
  eval "volume_$mount=$(sed -n "s|.*/\([^/]*\)/_data /data/$mount .*|\1|p" /proc/self/mountinfo)"
done
while :; do
  for mount; do
    entry=${writer%%-*}/$((count += 1))
    # A full disk can leave a part of a line, so each entry has a separator on both sides.
    echo " $entry" >>"/data/$mount/lines" || continue
    read -r now _ </proc/uptime
    eval "volume=\$volume_$mount"
    echo "$now $mount $NODE $entry $volume" >>/shared/mounts.log
  done
  sleep 2
done
