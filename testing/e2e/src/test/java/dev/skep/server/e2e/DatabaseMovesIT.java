package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.e2e.Bank.Database;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Moves the volumes of PostgreSQL and SQLite at the same time, while both are under the load of a
 * {@link Bank}. The property {@code skep.moves} sets the number of moves of each.
 */
@Tag("scenario")
class DatabaseMovesIT {
  private static final int MOVES = Integer.getInteger("skep.moves", 20);
  private static final List<Database> DATABASES = List.of(Bank.POSTGRES, Bank.SQLITE);

  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(3, Engines.MIXED_29);

  private final RealCluster cluster = CLUSTER.get();

  @Test
  void databasesUnderLoadLoseNoRowInAnyMove(@TempDir Path shared) throws IOException {
    assertThat(Files.getFileStore(cluster.host(1).directory()).type())
        .as("the file system of the temporary directory")
        .isEqualTo("ext4");
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    Bank bank = new Bank(cluster, shared);
    String keys = "{deploy: {labels: {dev.skep.unpinned-mounts: /shared}}}";
    bank.deploy(DATABASES, keys, keys);
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (int move = 1; move <= MOVES; move++) {
        int number = move;
        CompletableFuture.allOf(
                DATABASES.stream()
                    .map(
                        each -> CompletableFuture.runAsync(() -> move(bank, each, number), threads))
                    .toArray(CompletableFuture[]::new))
            .join();
      }
    }
  }

  private void move(Bank bank, Database database, int number) {
    List<Host> hosts = cluster.bed().hosts();
    Host source = bank.home(database);
    // The databases go in opposite directions, so that the two moves meet in different ways.
    int step = DATABASES.indexOf(database) + 1;
    Host target = hosts.get((hosts.indexOf(source) + step) % hosts.size());
    String move = "move %d of %s, from %s to %s".formatted(number, database, source, target);
    skep(source, "volume", "move", "--replace", database.fullName(), target.name()).orThrow();
    bank.awaitRows(database);
    assertThat(bank.home(database)).as(move).isEqualTo(target);

    List<String> acknowledged = bank.acknowledged(database);
    Set<String> stored = bank.stored(database);
    assertThat(acknowledged.stream().filter(token -> !stored.contains(token)))
        .as("the rows that were lost in " + move)
        .isEmpty();
    bank.assertIntact(database, move);
    System.out.printf("%s: all %d acknowledged rows exist%n", move, acknowledged.size());
  }
}
