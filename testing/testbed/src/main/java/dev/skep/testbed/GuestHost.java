package dev.skep.testbed;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A virtual machine on the network of a test bed. Unlike a {@link Host}, it has its own kernel:
 * Debian's, with IPVS, WireGuard, cgroup v2 and AppArmor. It also runs systemd and udev, and has
 * {@code ipvsadm} and {@code wg}.
 *
 * <p>The guest has one amd64 processor without AVX, and 2 GiB of memory. It uses KVM if that works.
 * Otherwise it is emulated, and starting a process takes tens of times as long as on this machine.
 *
 * <p>QEMU and the SSH client run on an additional host, the hypervisor. The guest therefore stops
 * with the test bed. A test bed can have one guest.
 */
public final class GuestHost {
  /** The guest's hostname. Other hosts cannot resolve it. */
  public static final String NAME = "guest";

  /** Timeout for a boot or a command, long enough for emulation on a busy machine. */
  public static final Duration TIMEOUT = Duration.ofMinutes(15);

  private static final String PROCESS = "qemu";
  private static final String BOOT_ID = "cat /proc/sys/kernel/random/boot_id";
  private static final int CONSOLE_LINES = 30;

  /**
   * All commands share one connection, because an emulated handshake is slow. The guest's host key
   * is not verified, because nothing else on the test bed's network can have its address.
   */
  private static final List<String> SSH_OPTIONS =
      List.of(
          "BatchMode=yes",
          "ConnectTimeout=60",
          "ControlMaster=auto",
          "ControlPath=/run/guest.ssh",
          "ControlPersist=yes",
          "IdentitiesOnly=yes",
          "KexAlgorithms=curve25519-sha256",
          "LogLevel=ERROR",
          "ServerAliveCountMax=60",
          "ServerAliveInterval=10",
          "StrictHostKeyChecking=no",
          "UserKnownHostsFile=/dev/null");

  private final Host hypervisor;
  private final String address;
  private final Path image;
  private final ProcessSpec qemu;

  private GuestHost(Host hypervisor, String address, Path image, ProcessSpec qemu) {
    this.hypervisor = hypervisor;
    this.address = address;
    this.image = image;
    this.qemu = qemu;
  }

  /**
   * Powers on a guest, and returns without {@linkplain #awaitBoot waiting for its boot}. The first
   * call for a root file system downloads the kernel and caches a disk image next to it.
   *
   * @param root a Debian root file system for amd64 with systemd and sshd, which is not modified
   * @param shared a directory of which the guest gets a read-only copy at /test
   * @throws TestBedException if the disk image cannot be built
   */
  public static GuestHost start(TestBed bed, Path root, Path shared) {
    Prerequisites.ensureForGuestHost();
    String image =
        Command.of("sh", bed.script("guest-host-disk.sh"), root.toAbsolutePath().toString())
            .run(TIMEOUT)
            .orThrow()
            .text();
    TestBedAddresses addresses = bed.addresses();
    Host hypervisor = bed.newHost("hypervisor", addresses.hypervisor(), _ -> {});
    ProcessSpec qemu =
        ProcessSpec.of(
            PROCESS,
            "sh",
            bed.script("guest-host-boot.sh"),
            image,
            shared.toAbsolutePath().toString(),
            hypervisor.directory().toString(),
            addresses.guest(),
            VirtualSwitch.hardwareAddress(addresses.guest()),
            addresses.gateway(),
            addresses.registry());
    GuestHost guest = new GuestHost(hypervisor, addresses.guest(), Path.of(image), qemu);
    guest.powerOn();
    return guest;
  }

  /**
   * Disconnects the guest and kills QEMU. The disk keeps only the data that the guest's kernel has
   * written to it.
   */
  public void losePower() {
    hypervisor.killHard();
  }

  /** Starts a guest that has lost its power, without {@linkplain #awaitBoot waiting for it}. */
  public void powerOn() {
    hypervisor.boot();
    hypervisor.start(qemu);
  }

  /** Returns the IPv4 address, which is reachable from the hosts and from this machine. */
  public String address() {
    return address;
  }

  /**
   * Waits until systemd has started all enabled services.
   *
   * @throws TestBedException if the guest does not boot; the message includes the console output
   */
  public void awaitBoot() {
    awaitSuccess("systemctl start multi-user.target");
  }

  /** Runs {@code systemctl reboot}, and waits until the next boot has finished. */
  public void reboot() {
    String boot = exec(BOOT_ID).orThrow().text();
    // The shutdown can close the connection before the command has exited.
    exec("systemctl reboot");
    // The connection ends with the shutdown. Polling would take CPU time from the guest.
    exec("[ $(%s) != %s ] || sleep infinity".formatted(BOOT_ID, boot));
    awaitSuccess("[ $(%s) != %s ]".formatted(BOOT_ID, boot));
    awaitBoot();
  }

  /**
   * Runs a Bash script as root, and waits for it to exit. The script stops at the first command
   * that fails. The exit code is 255 if the guest is unreachable.
   */
  public ExecResult exec(String script) {
    List<String> command = new ArrayList<>(List.of("ssh", "-F", "none", "-i", image + "/key"));
    SSH_OPTIONS.forEach(option -> command.add("-o" + option));
    command.addAll(List.of("root@" + address, "set -e; " + script));
    ExecResult result = hypervisor.exec(command, TIMEOUT);
    return new ExecResult(List.of(script), result.exitCode(), result.stdout(), result.stderr());
  }

  /** Returns the last lines of the console, which shows the kernel's errors. */
  public String console() {
    return hypervisor.process(PROCESS).orElseThrow().logTail(CONSOLE_LINES);
  }

  private void awaitSuccess(String script) {
    if (!Wait.until(TIMEOUT, () -> !isPoweredOn() || exec(script).succeeded()) || !isPoweredOn()) {
      throw new TestBedException("the guest did not boot; its console shows:\n" + console());
    }
  }

  private boolean isPoweredOn() {
    return hypervisor.process(PROCESS).orElseThrow().isAlive();
  }
}
