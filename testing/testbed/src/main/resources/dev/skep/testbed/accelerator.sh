# Prints the value of QEMU's -accel option: KVM if it works, and software emulation otherwise.
# $1 = a kernel.
#
# Some virtual machines expose KVM but cannot boot a kernel with it. To detect working KVM, boot without a root
# file system and check that the kernel gets far enough to panic.
if timeout --foreground --kill-after=1 8 qemu-system-x86_64 -accel kvm -cpu max -m 512 -M q35 -nodefaults -no-reboot \
  -nographic -serial stdio -kernel "$1" -append 'console=ttyS0 loglevel=2 panic=-1 no_timer_check' </dev/null 2>&1 |
  grep -q 'Unable to mount root'; then
  echo kvm
else
  echo tcg,thread=multi,tb-size=1024
fi
