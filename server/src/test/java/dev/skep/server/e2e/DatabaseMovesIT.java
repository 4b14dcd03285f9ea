package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Moves the volumes of PostgreSQL and SQLite at the same time, while both are under load. The
 * property {@code skep.moves} sets the number of moves of each.
 *
 * <p>Each transaction adds a row to a ledger, and changes the balance of a random account in place.
 * Its writer then logs the row's token outside the volume. Tokens are random, because a database
 * that has lost rows would assign their numbers again.
 */
@Tag("soak")
@Tag("scenario")
@Tag("moves")
class DatabaseMovesIT {
  private static final Path PACKAGES = Path.of("..", "target", "packages");
  private static final int MOVES = Integer.getInteger("skep.moves", 20);

  /** The number of rows that a database must acknowledge on each host. */
  private static final int ROWS_PER_HOST = 300;

  /** PostgreSQL stops like its official image. SQLite is killed, so that it leaves its log. */
  private static final String STACK =
      """
      name: bank
      services:
        db:
          image: ${POSTGRES_IMAGE}
          environment: {POSTGRES_PASSWORD: postgres}
          stop_signal: SIGINT
          volumes: ["db:/var/lib/postgresql/data"]
        client:
          image: ${POSTGRES_IMAGE}
          entrypoint: [sh, /shared/postgres.sh]
          stop_signal: SIGKILL
          volumes: ["${SHARED}:/shared"]
        sqlite:
          image: ${SQLITE_IMAGE}
          entrypoint: [sh, /shared/sqlite.sh]
          stop_signal: SIGKILL
          volumes: ["sqlite:/data", "${SHARED}:/shared"]
      volumes: {db: {}, sqlite: {}}
      """;

  /** Each connection lasts for five seconds, and begins with a checkpoint. */
  private static final String POSTGRES_LOAD =
      """
      until skep-sql --single-transaction <<'END'; do sleep 1; done
        create extension if not exists amcheck;
        create table if not exists accounts as
          select id, 0 as balance, repeat('x', 200) as filler from generate_series(0, 19999) id;
        create unique index if not exists accounts_id on accounts (id);
        create table if not exists ledger (token text primary key, account int);
      END
      transaction='with added as (
          insert into ledger select gen_random_uuid(), floor(random() * 20000) from pg_sleep(0.005) returning *)
        update accounts set balance = balance + 1 from added where id = account returning token;'
      while sleep 0.1; do
        { echo 'checkpoint;'; yes "$transaction"; } | skep-sql >>/shared/db.log
      done
      """;

  /** The token is selected after the commit, because RETURNING would print it before. */
  private static final String SQLITE_LOAD =
      """
      sqlite3 -bail /data/db <<'END' || exit
        pragma journal_mode = wal;
        begin;
        create table if not exists accounts as
          select value as id, 0 as balance, zeroblob(200) as filler from generate_series(0, 19999);
        create unique index if not exists accounts_id on accounts (id);
        create table if not exists ledger (token text primary key, account int);
        create trigger if not exists credit after insert on ledger begin
          update accounts set balance = balance + 1 where id = new.account;
        end;
        commit;
      END
      while sleep 0.005; do
        echo 'insert into ledger values (hex(randomblob(16)), abs(random() % 20000));'
        echo 'select token from ledger where rowid = last_insert_rowid();'
      done | sqlite3 -bail -cmd '.timeout 60000' /data/db >>/shared/sqlite.log
      """;

  private static final String WRONG_BALANCES =
      """
      select count(*) from accounts
        left join (select account, count(*) as total from ledger group by account) sums on account = id
        where balance <> coalesce(total, 0)
      """;

  /**
   * A database under test.
   *
   * @param name the name of its service, its volume, and its log of acknowledged tokens
   * @param step the distance to the next host, so that the two moves meet in different ways
   * @param client the command that runs the statement in its last argument
   * @param integrityCheck a statement that prints {@code ok} for an intact database
   */
  private record Database(String name, int step, List<String> client, String integrityCheck) {}

  private static final List<Database> DATABASES =
      List.of(
          new Database(
              "db",
              1,
              List.of("psql", "-qAtX", "postgresql://postgres:postgres@127.0.0.1/postgres", "-c"),
              """
              select coalesce(string_agg(msg, ', '), 'ok') from (
                select msg from pg_class, verify_heapam(oid) where relkind = 'r'
                union all
                select nullif(bt_index_check(oid, true)::text, '') from pg_class where relkind = 'i'
              ) problems
              """),
          new Database(
              "sqlite",
              2,
              List.of("sqlite3", "-cmd", ".timeout 60000", "/data/db"),
              "pragma integrity_check"));

  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(3, Engines.MIXED_29);

  @TempDir Path shared;

  private static RealCluster cluster() {
    return CLUSTER.get();
  }

  @Test
  void databasesUnderLoadLoseNoRowInAnyMove() throws IOException {
    assertThat(Files.getFileStore(cluster().host(1).directory()).type())
        .as("the file system of the temporary directory")
        .isEqualTo("ext4");
    deploy();
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (int move = 1; move <= MOVES; move++) {
        int number = move;
        CompletableFuture.allOf(
                DATABASES.stream()
                    .map(each -> CompletableFuture.runAsync(() -> move(each, number), threads))
                    .toArray(CompletableFuture[]::new))
            .join();
      }
    }
  }

  private void deploy() throws IOException {
    cluster().setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    Map<String, String> variables = new HashMap<>(Map.of("SHARED", shared.toString()));
    variables.putAll(ExampleImages.VOTING.publish(cluster().bed(), PACKAGES));
    variables.putAll(ExampleImages.SQLITE.publish(cluster().bed(), PACKAGES));
    Files.writeString(shared.resolve("postgres.sh"), POSTGRES_LOAD);
    Files.writeString(shared.resolve("sqlite.sh"), SQLITE_LOAD);
    for (Database database : DATABASES) {
      Files.createFile(log(database));
    }
    Path stack = Files.writeString(shared.resolve("stack.yml"), STACK);
    skep(cluster().host(1), variables, "apply", "--wait", "-f", stack.toString()).orThrow();
    DATABASES.forEach(this::awaitRows);
  }

  private void move(Database database, int number) {
    List<Host> hosts = cluster().bed().hosts();
    Host source = home(database);
    Host target = hosts.get((hosts.indexOf(source) + database.step()) % hosts.size());
    String move = "move %d of %s, from %s to %s".formatted(number, database.name(), source, target);
    skep(source, "volume", "move", "--replace", "bank_" + database.name(), target.name()).orThrow();
    awaitRows(database);
    assertThat(home(database)).as(move).isEqualTo(target);

    List<String> acknowledged = acknowledged(database);
    Set<String> stored =
        sql(database, "select token from ledger").stdout().lines().collect(Collectors.toSet());
    assertThat(acknowledged.stream().filter(token -> !stored.contains(token)))
        .as("the rows that were lost in " + move)
        .isEmpty();
    assertThat(sql(database, WRONG_BALANCES).text())
        .as("the number of wrong balances after " + move)
        .isEqualTo("0");
    assertThat(sql(database, database.integrityCheck()).text())
        .as("the integrity check after " + move)
        .isEqualTo("ok");
    System.out.printf("%s: all %d acknowledged rows exist%n", move, acknowledged.size());
  }

  private void awaitRows(Database database) {
    int rows = acknowledged(database).size() + ROWS_PER_HOST;
    cluster().await("new rows in " + database.name(), () -> acknowledged(database).size() >= rows);
  }

  private Path log(Database database) {
    return shared.resolve(database.name() + ".log");
  }

  private List<String> acknowledged(Database database) {
    try {
      String tokens = Files.readString(log(database));
      // The writer may be in the middle of a line.
      return tokens.substring(0, tokens.lastIndexOf('\n') + 1).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the host that runs the database. There must be exactly one. */
  private static Host home(Database database) {
    List<Host> hosts =
        cluster().bed().hosts().stream()
            .filter(host -> !containers(host, "bank_" + database.name()).isEmpty())
            .toList();
    assertThat(hosts).as("the hosts that run " + database.name()).hasSize(1);
    return hosts.getFirst();
  }

  private static ExecResult sql(Database database, String statement) {
    Host host = home(database);
    List<String> command =
        new ArrayList<>(List.of("exec", containers(host, "bank_" + database.name()).getFirst()));
    command.addAll(database.client());
    command.add(statement);
    return host.docker(command.toArray(String[]::new)).orThrow();
  }
}
