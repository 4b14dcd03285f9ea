# Boots a guest that runs a Java program, and prints what it prints.
# $1 = the directory that guest.sh made, $2 = seconds after which it is switched off, $3 = the class path; Java gets the rest.
set -eu
directory=$1 seconds=$2 entries=$3
shift 3
rm -rf "$directory/program" # left by the last one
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
# The clock is a device that counts: on a busy machine the processor's own is measured wrongly.
set -- qemu-system-x86_64 -cpu max -smp 2 -m 2048 -M q35 -nodefaults -no-reboot -nographic -serial stdio \
  -kernel "$directory/kernel" -append "console=ttyS0 loglevel=2 panic=-1 mitigations=off no_timer_check clocksource=hpet"
# Some virtual machines offer a KVM that cannot run a kernel. Where it can, one without files ends at once.
accelerator=tcg,thread=multi,tb-size=512
if timeout --foreground --kill-after=1 8 "$@" -accel kvm </dev/null 2>&1 | grep -q 'Unable to mount root'; then
  accelerator=kvm
fi
exec timeout --foreground --kill-after=5 "$seconds" "$@" -accel "$accelerator" -initrd "$directory/booted" </dev/null
