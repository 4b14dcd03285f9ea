# Builds the boot files for QEMU guests: a Debian kernel and an initramfs that contains the kernel's
# networking modules, a few binaries from this machine, and a Java runtime.
# $1 = the output directory, $2 = the JDK home directory, $3 = a statically linked busybox binary.
set -eu
dependencies() { apt-cache depends "$1" | sed -n 's/.*Depends: //p' | grep -v '^libc6'; }
download() {
  apt-get download -q -o APT::Sandbox::User=root -o Acquire::Retries=3 \
    $(dependencies linux-image-cloud-amd64) ipvsadm $(dependencies ipvsadm) libsctp1
}
find_extracted() { find "$directory/extracted" -path "*/$1" | head -n 1; }
add_libraries() { # Copies the shared libraries that the binary or library $1 depends on.
  for library in $(LD_LIBRARY_PATH=$library_path ldd "$1" | grep -o '/[^ ]*'); do
    case $library in
      */ld-linux*) cp -L "$library" "$root/lib64/" ;;
      "$root"/*) ;; # The Java runtime locates its own libraries.
      *) [ -e "$root/lib/${library##*/}" ] || cp -L "$library" "$root/lib/" ;;
    esac
  done
}
add() { # Copies the binary or library $1 to directory $2, along with its dependencies.
  cp -L "$1" "$root/$2/"
  add_libraries "$1"
}

directory=$1
root=$directory/root
rm -rf "$directory"
mkdir -p "$directory/packages"
cd "$directory/packages"
download || { flock /run/skep-apt.lock apt-get update -q; download; } # The package lists may be stale or missing.
for package in *.deb; do dpkg-deb -x "$package" "$directory/extracted"; done
library_path=$(find "$directory/extracted" -name '*-linux-gnu' | paste -s -d :)

kernel=$(find_extracted 'lib/modules/*')
version=${kernel##*/}
mkdir -p "$root/lib/modules/$version"
cd "$kernel"
cp -r --parents modules.order modules.builtin* kernel/net kernel/lib kernel/crypto \
  kernel/drivers/net/veth.ko* kernel/drivers/net/vxlan kernel/drivers/net/wireguard kernel/arch/x86/crypto \
  "$root/lib/modules/$version/"
"$3" depmod -b "$root" "$version"

cd "$root"
mkdir bin lib64 proc sys dev tmp run
cp "$3" bin/busybox
for program in dash ip bridge nft nsenter; do add "$(command -v $program)" bin; done
add "$(find_extracted sbin/ipvsadm)" bin
add "$(find_extracted libsctp.so.1)" lib
"$2/bin/jlink" --add-modules java.logging,java.management,java.xml,jdk.net,jdk.sctp,jdk.unsupported \
  --strip-debug --no-header-files --no-man-pages --generate-cds-archive --output java
rm -f java/lib/server/classes_nocoops.jsa
for library in java/lib/*.so java/lib/server/libjvm.so; do add_libraries "$library"; done

find . | "$3" cpio -o -H newc >"$directory/system.part"
cp "$(find_extracted "boot/vmlinuz-$version")" "$directory/kernel"
cd "$directory"
rm -rf packages extracted root
mv system.part system
