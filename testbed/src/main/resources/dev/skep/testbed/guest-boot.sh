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
set -- qemu-system-x86_64 -cpu max -smp 2 -m 2048 -M q35 -nodefaults -no-reboot -nographic -serial stdio \
  -kernel "$directory/kernel" -append "console=ttyS0 loglevel=2 panic=-1 mitigations=off no_timer_check clocksource=hpet"
# Some virtual machines expose KVM but cannot boot a kernel with it. To detect working KVM, boot without a root
# file system and check that the kernel gets far enough to panic.
accelerator=tcg,thread=multi,tb-size=512
if timeout --foreground --kill-after=1 8 "$@" -accel kvm </dev/null 2>&1 | grep -q 'Unable to mount root'; then
  accelerator=kvm
fi
exec timeout --foreground --kill-after=5 "$seconds" "$@" -accel "$accelerator" -initrd "$directory/booted" </dev/null
