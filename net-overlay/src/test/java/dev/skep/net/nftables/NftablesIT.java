package dev.skep.net.nftables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.nftables.Table.Chain;
import dev.skep.net.nftables.Table.NamedSet;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the host's nft against the real kernel, in a dedicated network namespace. */
class NftablesIT {
  private final Nftables nftables = new Nftables();

  @TempDir Path directory;
  private NamespaceDirectory namespaces;
  private NetworkNamespace namespace;

  @BeforeAll
  static void requireRoot() {
    Prerequisites.requireRoot("a network namespace");
  }

  @BeforeEach
  void createNamespace() {
    namespaces = new NamespaceDirectory(directory.resolve("ns"));
    namespace = namespaces.create("rules");
  }

  @AfterEach
  void removeNamespace() {
    namespaces.names().forEach(namespaces::remove);
  }

  /**
   * Returns a table that load-balances each of several virtual IPs across the backends,
   * round-robin.
   */
  private static Table table(int services, String... backends) {
    Table table = Table.empty("t");
    for (int i = 0; i < services; i++) {
      String name = "to-10.0.1." + i;
      List<String> slots =
          IntStream.range(0, 60)
              .filter(slot -> backends.length > 0)
              .mapToObj(slot -> slot + " : " + backends[slot % backends.length])
              .toList();
      table
          .with(name, NamedSet.map("typeof numgen inc mod 60 : ip daddr", slots))
          .with(name, Chain.of("dnat to numgen inc mod 60 map @" + name));
    }
    return table
        .with(
            "virtual",
            NamedSet.map(
                "type ipv4_addr : verdict",
                IntStream.range(0, services)
                    .mapToObj(i -> "10.0.1." + i + " : jump to-10.0.1." + i)
                    .toList()))
        .with(
            "in",
            new Chain(
                "type nat hook prerouting priority -100",
                List.of("meta l4proto { tcp, udp } ip daddr vmap @virtual")));
  }

  private Optional<KernelTable> readTable() {
    return namespace.call(() -> nftables.table("t"));
  }

  private void run(String commands) {
    String ignored = namespace.call(() -> nftables.run(commands));
  }

  private TableEdit reconcile(Table desired) {
    TableEdit edit = TableEdit.between(readTable(), desired);
    run(edit.commands());
    assertThat(TableEdit.between(readTable(), desired)).isEqualTo(new TableEdit("", 0, List.of()));
    return edit;
  }

  @Test
  void tableConvergesToDesiredStateInOneEdit() {
    reconcile(table(3, "10.0.0.1", "10.0.0.2"));
    reconcile(table(3, "10.0.0.1"));
    reconcile(table(5, "10.0.0.3"));
    reconcile(table(1));
    reconcile(Table.empty("t"));
  }

  private static Table withPairs(Table table, String... pairs) {
    return table.with("pairs", NamedSet.set("type ipv4_addr . ipv4_addr", Set.of(pairs)));
  }

  @Test
  void netlinkRequestsApplyElementChangesAtomically() {
    reconcile(withPairs(table(2, "10.0.0.1", "10.0.0.2"), "10.0.1.0 . 10.0.0.2"));
    Table desired = withPairs(table(2, "10.0.0.1", "10.0.0.3"), "10.0.1.0 . 10.0.0.3");
    TableEdit edit = TableEdit.between(readTable(), desired);
    assertThat(edit.requests()).isNotEmpty();

    try (NetlinkSocket kernel = NetlinkSocket.open(namespace, Family.NETFILTER)) {
      kernel.runTransaction(edit.requests());
      assertThat(TableEdit.between(readTable(), desired).differences()).isZero();

      // The second run flushes the maps, and then fails because the old pair is gone.
      assertThatThrownBy(() -> kernel.runTransaction(edit.requests()))
          .isInstanceOf(KernelException.class);
      assertThat(TableEdit.between(readTable(), desired).differences()).isZero();
    }
    assertThat(TableEdit.between(readTable(), table(3, "10.0.0.1")).requests()).isEmpty();
  }

  @Test
  void changingBackendsUpdatesElementsButNotRules() {
    reconcile(table(2, "10.0.0.1", "10.0.0.2"));

    TableEdit edit = reconcile(table(2, "10.0.0.1", "10.0.0.3"));

    assertThat(edit.differences()).isEqualTo(2);
    assertThat(edit.commands()).doesNotContain("chain").doesNotContain("rule");
  }

  @Test
  void eachExternalChangeCountsAsOneDifference() {
    Table desired = table(2, "10.0.0.1");
    reconcile(desired);

    run("flush chain ip t in");
    assertThat(reconcile(desired).differences()).isEqualTo(1);

    run("delete element ip t virtual { 10.0.1.1 }");
    assertThat(reconcile(desired).differences()).isEqualTo(1);

    run("add rule ip t in counter drop");
    assertThat(reconcile(desired).differences()).isEqualTo(1);
  }

  @Test
  void replacesTableRegardlessOfItsContents() {
    run("add table ip t\nadd set ip t virtual { type mark; }");

    run(TableEdit.replaceCommands(table(1, "10.0.0.1")));

    assertThat(TableEdit.between(readTable(), table(1, "10.0.0.1")).differences()).isZero();
  }

  @Test
  void cacheReflectsOwnAndExternalChanges() {
    TableCache cache = new TableCache(nftables, "t");
    Table desired = table(2, "10.0.0.1");

    namespace.run(() -> {
      try (NetlinkSocket kernel = NetlinkSocket.open(Family.NETFILTER)) {
        cache.apply(TableEdit.between(cache.read(), desired), desired, kernel);
      }
      assertThat(TableEdit.between(cache.read(), desired).differences()).isZero();
      assertThat(cache.read()).as("the table is cached").isSameAs(cache.read());

      String ignored = nftables.run("flush chain ip t in");
      assertThat(TableEdit.between(cache.read(), desired).differences()).isEqualTo(1);

      cache.remove();
      assertThat(cache.read()).isEmpty();
    });
  }

  @Test
  void rulesGoToTheThreadsNamespaceWithoutLoadingTheLibrary() throws IOException {
    run("add table ip t");

    assertThat(readTable()).isPresent();
    assertThat(namespaces.create("other").call(() -> nftables.table("t"))).isEmpty();
    assertThat(Files.readString(Path.of("/proc/self/maps"))).doesNotContain("libnftables");
  }

  @Test
  void errorIncludesNftMessage() {
    assertThatThrownBy(() -> run("add rule ip none in accept"))
        .isInstanceOf(NftablesException.class)
        .hasMessageStartingWith("nftables rejected the rules: Error: ")
        .hasMessageContaining("add rule ip none in accept");
  }
}
