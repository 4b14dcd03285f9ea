package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.docker;
import static dev.skep.server.e2e.chaos.ChaosCluster.exec;
import static dev.skep.server.e2e.chaos.ChaosCluster.retryLater;
import static dev.skep.server.e2e.chaos.ChaosCluster.write;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import dev.skep.server.e2e.chaos.Event.JournalCopies;
import dev.skep.server.e2e.chaos.Event.JournalEntry;
import dev.skep.server.e2e.chaos.Event.Remedy;
import dev.skep.server.e2e.chaos.Event.Rewind;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Wait;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** The service with a standby. Its writer appends entries to a volume. */
final class Journal {
  static final String STACK = "journal";
  static final String SERVICE = "journal_writer";
  static final String VOLUME = "journal_data";

  /** A node that has returned needs some time to rename its diverged copy. */
  private static final Duration READ_TIMEOUT = Duration.ofMinutes(1);

  private final ChaosCluster cluster;
  private final Recorder recorder;
  private final Path shared;
  private final SharedLog log;

  /** Creates an instance whose writer logs to a directory that all hosts share. */
  Journal(ChaosCluster cluster, Recorder recorder, Path shared) {
    this.cluster = cluster;
    this.recorder = recorder;
    this.shared = shared;
    this.log = new SharedLog(shared.resolve("journal.log"));
  }

  /** Returns the API's view of the volume, or empty if no manager responds. */
  Optional<JsonNode> view() {
    return cluster.getFromAny("/volumes/" + VOLUME);
  }

  /** Returns the host to which the volume is bound, or the first host if that is unknown. */
  Host primary() {
    return cluster.hostOrFirst(view().map(volume -> volume.path("node").asString("")).orElse(""));
  }

  /** Returns the host that receives the rounds, or empty if there is none. */
  Optional<Host> standby() {
    return view()
        .map(volume -> volume.path("standby").path("target").asString(""))
        .filter(name -> !name.isEmpty())
        .map(cluster.bed()::host);
  }

  /** Returns whether another manager reports that the volume is no longer bound to a host. */
  boolean hasLeft(Host primary) {
    return cluster.managers().stream()
        .filter(manager -> !manager.equals(primary))
        .flatMap(manager -> cluster.get(manager, "/volumes/" + VOLUME).stream())
        .anyMatch(volume -> !volume.path("node").asString("").equals(primary.name()));
  }

  /** Returns whether the standby has every entry that was acknowledged before a time. */
  boolean hasRoundAfter(Instant time) {
    return view()
        .map(volume -> volume.path("standby").path("capturedAt"))
        .filter(it -> it.isString() && Instant.parse(it.asString()).isAfter(time))
        .isPresent();
  }

  /** Returns the source of a bind mount that only the writer has. It is alone in its directory. */
  Path settings() {
    return shared.resolveSibling("journal/settings");
  }

  /** Returns whether the writer has acknowledged an entry. */
  boolean hasEntries() {
    return countEntries() > 0;
  }

  /** Returns the number of entries that the writer has acknowledged. */
  long countEntries() {
    return log.countLines();
  }

  /** Makes the writer also rewrite a large file while an operation runs. */
  void withChurn(Runnable operation) {
    Path flag = write(shared.resolve("churn"), "");
    try {
      operation.run();
    } finally {
      flag.toFile().delete();
    }
  }

  /** Records the acknowledged entries, and the copies that have them. No fault may be active. */
  void readCopies() {
    log.collect(
        (time, fields) -> recorder.add(new JournalEntry(time, fields.get(0), fields.get(1))));
    Instant start = Instant.now();
    History history = recorder.history();
    List<JournalEntry> acknowledged = history.all(JournalEntry.class);
    List<Rewind> rewinds = history.all(Rewind.class);
    // A restore keeps the replaced data under the volume's name, or in its staging volume.
    String kept =
        history.all(Remedy.class).stream().anyMatch(Remedy::restoresJournal)
            ? VOLUME
            : VOLUME + "-diverged-";
    Set<String> current = new HashSet<>();
    Set<String> diverged = new HashSet<>();
    var _ =
        Wait.until(
            READ_TIMEOUT,
            () -> {
              current.clear();
              current.addAll(entries(primary(), VOLUME));
              diverged.clear();
              for (Host host : cluster.hosts()) {
                docker(host, "volume", "ls", "--quiet", "--filter=name=" + kept)
                    .stdout()
                    .lines()
                    .forEach(copy -> diverged.addAll(entries(host, copy)));
              }
              return acknowledged.stream()
                      .filter(entry -> rewinds.stream().noneMatch(it -> it.destroys(entry)))
                      .map(JournalEntry::id)
                      .allMatch(entry -> current.contains(entry) || diverged.contains(entry))
                  || retryLater();
            });
    List<JournalCopies.Copy> copies = cluster.hosts().stream().flatMap(Journal::copies).toList();
    recorder.add(new JournalCopies(start, current, diverged, copies));
    recorder.note(
        "the journal has %d of %d acknowledged entries"
            .formatted(
                acknowledged.stream().map(JournalEntry::id).filter(current::contains).count(),
                acknowledged.size()));
  }

  /** Searches the host's disk, so the result does not depend on which copies skep lists. */
  private static Stream<JournalCopies.Copy> copies(Host host) {
    String volumes = host.volumes() + "/";
    return exec(host, "find", volumes, "-name", "entries", "-type", "f", "-printf", "%P\\n")
        .stdout()
        .lines()
        .map(path ->
            new JournalCopies.Copy(
                host.name(), path, Set.copyOf(parse(exec(host, "cat", volumes + path).stdout()))));
  }

  private static List<String> entries(Host host, String volume) {
    return parse(readFile(host, volume).stdout());
  }

  /** Prints the file with the entries in one of a host's volumes. */
  static ExecResult readFile(Host host, String volume) {
    String data = docker(host, "volume", "inspect", "--format={{.Mountpoint}}", volume).text();
    return exec(host, "cat", data + "/entries");
  }

  /** Returns the IDs in the content of the file with the entries. */
  static List<String> parse(String content) {
    return Splitter.on(CharMatcher.whitespace()).omitEmptyStrings().splitToList(content);
  }
}
