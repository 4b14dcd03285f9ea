# The job's command. The hosts share its log, so a partition or a power loss cannot hide a start. Like many programs, it
# exits with code 0 on SIGTERM.
trap 'exit 0' TERM
echo "started $RUN $(date +%s)" >>/shared/job.log
sleep 20 &
wait
echo "finished $RUN $(date +%s)" >>/shared/job.log
