# Runs a command inside a test bed host, prints its /proc stat line as seen from outside the host, and saves its exit code.
# $1 = the outer /proc, $2 = the exit code file. The remaining arguments are the command, whose output goes to standard error.
proc=$1 exit=$2
shift 2
(
  read -r stat <"$proc/self/stat"
  echo "$stat"
  exec >&2
  exec "$@"
)
echo $? >"$exit.new"
mv "$exit.new" "$exit"
