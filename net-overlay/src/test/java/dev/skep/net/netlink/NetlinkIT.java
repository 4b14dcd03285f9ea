package dev.skep.net.netlink;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import dev.skep.api.value.Ipv4;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Neighbors.FdbEntry;
import dev.skep.net.netlink.Neighbors.Neighbor;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.testbed.process.Prerequisites;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests netlink requests against the real kernel, in dedicated network namespaces. */
class NetlinkIT {
  private static final InetAddress LOCAL_ADDRESS = InetAddress.ofLiteral("172.31.0.1");
  private static final InetAddress REMOTE_ADDRESS = InetAddress.ofLiteral("172.31.0.2");
  private static final Ipv4 TASK = Ipv4.parse("10.0.0.5");

  @TempDir Path directory;
  private NamespaceDirectory namespaces;
  private NetworkNamespace near;
  private NetworkNamespace far;
  private NetlinkSocket kernel;

  @BeforeAll
  static void requireRoot() {
    Prerequisites.requireRoot("a network namespace");
  }

  @BeforeEach
  void createNamespaces() {
    namespaces = new NamespaceDirectory(directory.resolve("ns"));
    near = namespaces.create("near");
    far = namespaces.create("far");
    kernel = NetlinkSocket.open(near, Family.ROUTE);
  }

  @AfterEach
  void removeNamespaces() {
    kernel.close();
    namespaces.names().forEach(namespaces::remove);
  }

  private Link link(String name) {
    return link(kernel, name);
  }

  private static Link link(NetlinkSocket socket, String name) {
    return socket.query(Links.list()).stream()
        .filter(link -> link.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private Link vxlan(String name, int vni) {
    kernel.run(
        Links.createVxlan(
            name, new Link.Tunnel(vni, LOCAL_ADDRESS, 4789), 1450, link("br").index()));
    return link(name);
  }

  /**
   * Each caller keeps its carrier busy, so that the scheduler needs a new one for a later caller.
   */
  @Test
  void carrierThatResumesTheCallerIsNotInTheNamespace() throws Exception {
    var scheduler = ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
    int parallelism = scheduler.getParallelism();
    int callers = Math.max(parallelism, scheduler.getPoolSize()) + 2;
    CountDownLatch entered = new CountDownLatch(callers);
    Semaphore exits = new Semaphore(0);
    BlockingQueue<Path> carriers = new LinkedBlockingQueue<>();
    AtomicBoolean done = new AtomicBoolean();
    for (int caller = 0; caller < callers; caller++) {
      Thread.startVirtualThread(
          new FutureTask<>(() -> {
            near.run(() -> {
              entered.countDown();
              exits.acquireUninterruptibly();
            });
            carriers.add(Files.readSymbolicLink(NetworkNamespace.OF_THREAD.path()));
            while (!done.get()) {
              Thread.onSpinWait();
            }
            return true;
          }));
    }
    try {
      entered.await();
      scheduler.setParallelism(callers + parallelism);
      for (int caller = 0; caller < callers; caller++) {
        exits.release();
        assertThat(carriers.poll(60, TimeUnit.SECONDS))
            .hasToString(Files.readSymbolicLink(NetworkNamespace.CURRENT.path()).toString());
      }
    } finally {
      done.set(true);
      exits.release(callers);
      scheduler.setParallelism(parallelism);
    }
  }

  @Test
  void findsNamespaceUntilItIsRemoved() throws Exception {
    assertThat(namespaces.find("near")).contains(near);
    assertThat(namespaces.names()).containsExactly("far", "near");
    assertThat(near.call(() -> Files.readSymbolicLink(Path.of("/proc/thread-self/ns/net"))))
        .isNotEqualTo(Files.readSymbolicLink(Path.of("/proc/thread-self/ns/net")));

    namespaces.remove("far");
    namespaces.remove("far");

    assertThat(namespaces.find("far")).isEmpty();
    assertThat(namespaces.names()).containsExactly("near");
  }

  @Test
  void staleMountPointIsIgnoredAndDoesNotBlockCreation() throws Exception {
    Files.createFile(directory.resolve("ns/half"));

    assertThat(namespaces.find("half")).isEmpty();
    assertThat(namespaces.create("half").<Integer, RuntimeException>call(() -> 1)).isEqualTo(1);
    assertThatThrownBy(() -> namespaces.create("half")).hasMessageContaining("EEXIST");
  }

  @Test
  void createsVxlanDeviceWithAllAttributes() {
    kernel.run(Links.createBridge("br", 1450, MacAddress.forBridge(TASK)));

    Link created = vxlan("vx", 4097);

    assertThat(created.master()).isEqualTo(link("br").index());
    assertThat(created.mtu()).isEqualTo(1450);
    assertThat(created.up()).isTrue();
    assertThat(created.tunnel()).isEqualTo(new Link.Tunnel(4097, LOCAL_ADDRESS, 4789));
  }

  @Test
  void vethPairConnectsTwoNamespaces() {
    try (NetworkNamespace.Handle farHandle = far.open();
        NetlinkSocket other = NetlinkSocket.open(far, Family.ROUTE)) {
      kernel.run(
          Links.createVethPair(
              "near0", 1400, 0, new Links.VethPeer("eth0", MacAddress.of(TASK), farHandle)));
      Link end = link(other, "eth0");
      other.run(
          Links.setUp(end), InterfaceAddresses.add(new InterfaceAddress(end.index(), TASK, 24)));

      assertThat(end.mtu()).isEqualTo(1400);
      assertThat(other.query(InterfaceAddresses.list()))
          .containsExactly(new InterfaceAddress(end.index(), TASK, 24));

      kernel.run(Links.delete(link("near0")));
      assertThat(other.query(Links.list())).extracting(Link::name).containsExactly("lo");
    }
  }

  @Test
  void addingAndRemovingEntriesIsIdempotent() {
    kernel.run(Links.createBridge("br", 1450, MacAddress.forBridge(TASK)));
    Link vx = vxlan("vx", 7);
    var fdbEntry = new FdbEntry(vx.index(), MacAddress.of(TASK), REMOTE_ADDRESS);
    var neighbor = new Neighbor(vx.index(), TASK, MacAddress.of(TASK));

    kernel.run(Neighbors.add(fdbEntry), Neighbors.add(neighbor));
    kernel.run(Neighbors.add(fdbEntry), Neighbors.add(neighbor));

    assertThat(kernel.query(Neighbors.listFdbEntries())).containsExactly(fdbEntry);
    assertThat(kernel.query(Neighbors.listPermanent())).containsExactly(neighbor);

    kernel.run(Neighbors.remove(neighbor), Neighbors.remove(fdbEntry));
    kernel.run(Neighbors.remove(neighbor), Neighbors.remove(fdbEntry));

    assertThat(kernel.query(Neighbors.listFdbEntries())).isEmpty();
    assertThat(kernel.query(Neighbors.listPermanent())).isEmpty();
  }

  @Test
  void addsThousandsOfEntriesInOneBatch() {
    kernel.run(Links.createBridge("br", 1450, MacAddress.forBridge(TASK)));
    Link vx = vxlan("vx", 7);
    List<NetlinkRequest> requests =
        IntStream.range(0, 5000)
            .mapToObj(TASK::plus)
            .map(task -> new Neighbor(vx.index(), task, MacAddress.of(task)))
            .map(Neighbors::add)
            .toList();

    kernel.run(requests);

    assertThat(kernel.query(Neighbors.listPermanent())).hasSize(5000);
  }

  @Test
  void errorIncludesOperationAndKernelMessage() {
    kernel.run(Links.createBridge("br", 1450, MacAddress.forBridge(TASK)));
    vxlan("vx", 7);

    assertThatThrownBy(() -> vxlan("other", 7))
        .isInstanceOf(KernelException.class)
        .hasMessage(
            "cannot create VXLAN device other with VNI 7 on UDP port 4789: A VXLAN device with the"
                + " specified VNI already exists (EEXIST)");
    assertThat(kernel.query(Links.list())).extracting(Link::name).doesNotContain("other");
  }

  @Test
  void deletesNothingFromEmptyConntrackTable() {
    try (NetlinkSocket conntrack = NetlinkSocket.open(near, Family.NETFILTER)) {
      Conntrack.deleteIf(conntrack, flow -> fail("unexpected entry: " + flow));
    }
  }

  @Test
  void errorIncludesPathOfMissingNamespace() {
    NetworkNamespace none = new NetworkNamespace(directory.resolve("none"));

    assertThatThrownBy(() -> NetlinkSocket.open(none, Family.ROUTE))
        .isInstanceOf(KernelException.class)
        .hasMessage("cannot open " + directory.resolve("none") + ": not found (ENOENT)");
  }
}
