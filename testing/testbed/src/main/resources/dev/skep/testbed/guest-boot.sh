# Boots a QEMU guest, runs a Java program in it, and prints the program's output.
# $1 = the directory created by guest.sh, $2 = the timeout in seconds, $3 = the classpath. Remaining arguments are passed to java.
set -eu
directory=$1 seconds=$2 entries=$3
shift 3
rm -rf "$directory/program" # Remove the files of the previous run.
mkdir -p "$directory/program/classes"
IFS=:
number=100 class_path=
for entry in $entries; do
  number=$((number + 1))
  cp -r "$entry" "$directory/program/classes/$number-${entry##*/}"
  class_path=$class_path:/classes/$number-${entry##*/}
done
unset IFS
cp "${0%/*}/guest-init.sh" "$directory/program/init"
chmod +x "$directory/program/init"
echo "exec /java/bin/java -cp ${class_path#:} $*" >"$directory/program/run.sh"
{
  cat "$directory/system"
  cd "$directory/program"
  find . | "$(command -v busybox)" cpio -o -H newc
} >"$directory/booted"
# Use the HPET clock source, because TSC calibration is unreliable on a busy machine.
exec timeout --foreground --kill-after=5 "$seconds" qemu-system-x86_64 -accel "$(sh "${0%/*}/accelerator.sh" "$directory/kernel")" \
  -cpu max -smp 2 -m 2048 -M q35 -nodefaults -no-reboot -nographic -serial stdio -kernel "$directory/kernel" \
  -append "console=ttyS0 loglevel=2 panic=-1 mitigations=off no_timer_check clocksource=hpet" -initrd "$directory/booted" </dev/null
