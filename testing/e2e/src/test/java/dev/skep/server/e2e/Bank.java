package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A stack of databases under load.
 *
 * <p>Each transaction adds a row to a ledger, and changes the balance of a random account in place.
 * Its writer then logs the row's token outside the volume. Tokens are random, because a database
 * that has lost rows would assign their numbers again.
 */
final class Bank {

  /** The number of new rows that show that a database serves its writer. */
  private static final int PROGRESS_ROWS = 300;

  /** PostgreSQL stops like its official image. */
  private static final String POSTGRES_SERVICES =
      """
        db:
          <<: *database
          image: ${POSTGRES_IMAGE}
          environment: {POSTGRES_PASSWORD: postgres}
          stop_signal: SIGINT
          volumes: ["db:/var/lib/postgresql/data"]
        db-client:
          <<: *client
          image: ${POSTGRES_IMAGE}
          entrypoint: [sh, /shared/db.sh]
          stop_signal: SIGKILL
          volumes: ["${SHARED}:/shared"]
      """;

  /** The password is the name of the service. */
  private static final String MARIADB_SERVICES =
      """
        mariadb:
          <<: *database
          image: ${MARIADB_IMAGE}
          entrypoint: [sh, -c, "echo mariadb >/tmp/password && exec skep-mariadb"]
          environment: {MARIADB_DATABASE: bank, MARIADB_USER: bank, MARIADB_PASSWORD_FILE: /tmp/password}
          volumes: ["mariadb:/var/lib/mysql"]
        mariadb-client:
          <<: *client
          image: ${MARIADB_IMAGE}
          entrypoint: [sh, /shared/mariadb.sh]
          stop_signal: SIGKILL
          volumes: ["${SHARED}:/shared"]
      """;

  /** SQLite is killed, so that it leaves its log. */
  private static final String SQLITE_SERVICES =
      """
        sqlite:
          <<: *database
          image: ${SQLITE_IMAGE}
          entrypoint: [sh, /shared/sqlite.sh]
          stop_signal: SIGKILL
          volumes: ["sqlite:/data", "${SHARED}:/shared"]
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

  /** Each connection lasts for five seconds, so that a dead server does not block the writer. */
  private static final String MARIADB_LOAD =
      """
      sql() { timeout 5 mariadb -NBn --connect-timeout=2 -h mariadb -u bank -pmariadb bank; }
      until sql <<'END'; do sleep 1; done
        create table if not exists accounts (id int primary key, balance int, filler text)
          select seq as id, 0 as balance, repeat('x', 200) as filler from seq_0_to_19999;
        create table if not exists ledger (token char(32) primary key, account int);
      END
      transaction='set @token = md5(uuid()), @account = floor(rand() * 20000); do sleep(0.005);
        begin; insert into ledger values (@token, @account);
        update accounts set balance = balance + 1 where id = @account; commit; select @token;'
      while sleep 0.1; do yes "$transaction" | sql >>/shared/mariadb.log; done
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
   * @param services its entries in the stack file
   * @param load the script of its writer
   * @param client the command that runs the statement in its last argument
   * @param integrityCheck a statement whose lines all end in {@code ok} for an intact database
   */
  record Database(
      String name,
      ExampleImages images,
      String imageVariable,
      String services,
      String load,
      List<String> client,
      String integrityCheck) {
    /** Returns the full name of the service and of the volume. */
    String fullName() {
      return "bank_" + name;
    }

    @Override
    public String toString() {
      return name;
    }
  }

  static final Database POSTGRES =
      new Database(
          "db",
          ExampleImages.VOTING,
          "POSTGRES_IMAGE",
          POSTGRES_SERVICES,
          POSTGRES_LOAD,
          List.of("psql", "-qAtX", "postgresql://postgres:postgres@127.0.0.1/postgres", "-c"),
          """
          select coalesce(string_agg(msg, ', '), 'ok') from (
            select msg from pg_class, verify_heapam(oid) where relkind = 'r'
            union all
            select nullif(bt_index_check(oid, true)::text, '') from pg_class where relkind = 'i'
          ) problems
          """);

  static final Database MARIADB =
      new Database(
          "mariadb",
          ExampleImages.MARIADB,
          "MARIADB_IMAGE",
          MARIADB_SERVICES,
          MARIADB_LOAD,
          List.of("mariadb", "-NB", "-h127.0.0.1", "-ubank", "-pmariadb", "bank", "-e"),
          "check table accounts, ledger extended");

  static final Database SQLITE =
      new Database(
          "sqlite",
          ExampleImages.SQLITE,
          "SQLITE_IMAGE",
          SQLITE_SERVICES,
          SQLITE_LOAD,
          List.of("sqlite3", "-cmd", ".timeout 60000", "/data/db"),
          "pragma integrity_check");

  private final RealCluster cluster;
  private final Path shared;
  private final Map<String, String> variables = new HashMap<>();

  /** Creates an instance that keeps its scripts and logs in a directory that all hosts share. */
  Bank(RealCluster cluster, Path shared) {
    this.cluster = cluster;
    this.shared = shared;
  }

  /**
   * Deploys databases, and waits until each has acknowledged rows.
   *
   * @param databaseKeys further keys of each database's service, as a YAML flow mapping
   * @param clientKeys further keys of each writer that has its own service
   */
  void deploy(List<Database> databases, String databaseKeys, String clientKeys) throws IOException {
    StringBuilder stack =
        new StringBuilder(
            """
            name: bank
            x-database: &database %s
            x-client: &client %s
            services:
            """
                .formatted(databaseKeys, clientKeys));
    variables.put("SHARED", shared.toString());
    for (Database database : databases) {
      variables.putAll(database.images().publish(cluster.bed(), Repository.PACKAGES));
      Files.writeString(shared.resolve(database.name() + ".sh"), database.load());
      Files.createFile(log(database));
      stack.append(database.services());
    }
    stack.append("volumes:\n");
    databases.forEach(database -> stack.append("  %s: {}\n".formatted(database.name())));
    Path file = Files.writeString(shared.resolve("stack.yml"), stack);
    skep(cluster.host(1), variables, "apply", "--wait", "-f", file.toString()).orThrow();
    databases.forEach(this::awaitRows);
  }

  /** Returns the reference of the image that {@link #deploy} has published for a database. */
  String image(Database database) {
    return Objects.requireNonNull(variables.get(database.imageVariable()));
  }

  /** Waits until a database has acknowledged some more rows. */
  void awaitRows(Database database) {
    int rows = acknowledged(database).size() + PROGRESS_ROWS;
    cluster.await("new rows in " + database, () -> acknowledged(database).size() >= rows);
  }

  /** Returns the file with the acknowledged tokens, one on each line. */
  Path log(Database database) {
    return shared.resolve(database.name() + ".log");
  }

  /** Returns the acknowledged tokens in the order of their commits. */
  List<String> acknowledged(Database database) {
    return acknowledged(database, Long.MAX_VALUE);
  }

  /** Returns the tokens that had been acknowledged when the log had the given size. */
  List<String> acknowledged(Database database, long logBytes) {
    try {
      String tokens = Files.readString(log(database));
      // The writer may be in the middle of a line.
      int end = tokens.lastIndexOf('\n', (int) Math.min(logBytes, tokens.length()) - 1);
      return tokens.substring(0, end + 1).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the tokens in the ledger. */
  Set<String> stored(Database database) {
    return sql(database, "select token from ledger").stdout().lines().collect(Collectors.toSet());
  }

  /** Returns the tokens in a copy of SQLite's volume that no task uses. */
  Set<String> storedInSqliteCopy(Host host, String volume) {
    return host.docker(
            "run",
            "--rm",
            "--network=none",
            "--entrypoint=sqlite3",
            "--volume=" + volume + ":/data",
            image(SQLITE),
            "/data/db",
            "select token from ledger")
        .orThrow()
        .stdout()
        .lines()
        .collect(Collectors.toSet());
  }

  /** Checks that the balances match the ledger, and runs the database's own integrity check. */
  void assertIntact(Database database, String occasion) {
    assertThat(sql(database, WRONG_BALANCES).text())
        .as("the number of wrong balances in %s after %s", database, occasion)
        .isEqualTo("0");
    assertThat(sql(database, database.integrityCheck()).text().lines())
        .as("the integrity check of %s after %s", database, occasion)
        .isNotEmpty()
        .allMatch(line -> line.matches("(?i)(.*\\tstatus\\t)?ok"));
  }

  /** Returns the host that runs the database. Exactly one of the running hosts must. */
  Host home(Database database) {
    List<Host> hosts =
        cluster.bed().hosts().stream()
            .filter(host -> host.isUp() && !containers(host, database.fullName()).isEmpty())
            .toList();
    assertThat(hosts).as("the hosts that run " + database).hasSize(1);
    return hosts.getFirst();
  }

  private ExecResult sql(Database database, String statement) {
    Host host = home(database);
    List<String> command =
        new ArrayList<>(List.of("exec", containers(host, database.fullName()).getFirst()));
    command.addAll(database.client());
    command.add(statement);
    return host.docker(command.toArray(String[]::new)).orThrow();
  }
}
