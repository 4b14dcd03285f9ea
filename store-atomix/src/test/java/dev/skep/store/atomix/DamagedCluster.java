package dev.skep.store.atomix;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.regex.Pattern;

/** A cluster in which one manager's files can be damaged and later restored. */
final class DamagedCluster implements AutoCloseable {
  private static final Pattern REVISION = Pattern.compile("\\d+");
  private static final String CORRUPTION_PREFIX = "CorruptLogException: ";

  private final Path copies;
  private final ManagerCluster managers;
  private final Ledger ledger;
  private final Map<ManagerProcess, StoreDirectory> backups = new LinkedHashMap<>();

  DamagedCluster(Path directory, int count) throws Exception {
    this.copies = directory.resolve("copies");
    this.managers =
        new ManagerCluster(
            directory,
            count,
            "-Xmx256m",
            "-Dskep.test.segment=" + (1 << 20),
            "-Dskep.test.log=WARN");
    this.ledger = new Ledger(managers, new Random());
  }

  ManagerCluster managers() {
    return managers;
  }

  Ledger ledger() {
    return ledger;
  }

  /** Returns the manager that is the target of the file corruption. */
  ManagerProcess victim() {
    return managers.all().getLast();
  }

  StoreDirectory files() {
    return filesOf(victim());
  }

  private static StoreDirectory filesOf(ManagerProcess manager) {
    return new StoreDirectory(manager.directory().resolve("store"));
  }

  /** Copies the target manager's files, so that a test can later roll them back to this version. */
  void saveOlderCopy() throws IOException {
    copy("older", victim());
  }

  private StoreDirectory copy(String name, ManagerProcess manager) throws IOException {
    StoreDirectory copy = new StoreDirectory(Files.createDirectories(copies.resolve(name)));
    copy.replaceWith(filesOf(manager));
    return copy;
  }

  /** Kills the given managers and backs up their files. */
  void stopAndBackUp(List<ManagerProcess> targets) throws Exception {
    for (ManagerProcess manager : targets) {
      manager.kill();
      backups.put(manager, copy(manager.id().toString(), manager));
    }
  }

  /**
   * Damages one of the target manager's files while it is stopped. Returns false if the file did
   * not change.
   */
  boolean damage(String file, Damage damage) throws IOException {
    Optional<Path> damaged = Optional.ofNullable(files().files().get(file));
    if (damaged.isEmpty()) {
      return false;
    }
    Path older = copies.resolve("older").resolve(files().path().relativize(damaged.get()));
    return damage.applyTo(damaged.get(), older);
  }

  /**
   * Restores the backed-up files of all managers that were stopped, and restarts those managers.
   */
  void restore() throws Exception {
    for (ManagerProcess manager : backups.keySet()) {
      manager.kill();
    }
    for (Map.Entry<ManagerProcess, StoreDirectory> each : backups.entrySet()) {
      filesOf(each.getKey()).replaceWith(each.getValue());
      each.getKey().restart();
    }
    backups.clear();
  }

  /** Discards the backups and keeps the current files. */
  void discardBackups() {
    backups.clear();
  }

  /** Returns whether the manager can serve a linearizable read. */
  static boolean servesReads(ManagerProcess manager) {
    return REVISION.matcher(manager.tryCall("latest")).matches();
  }

  /**
   * Returns whether the damaged manager serves reads and has the same state as the other managers.
   */
  boolean hasRecovered() {
    return servesReads(victim())
        && managers.all().stream().map(manager -> manager.tryCall("digest")).distinct().count()
            == 1;
  }

  /**
   * Returns whether the damaged manager has reported corruption that requires operator
   * intervention.
   */
  boolean reportsCorruption() {
    return victim().warnings().stream().anyMatch(DamagedCluster::isCorruptionError);
  }

  private static boolean isCorruptionError(String line) {
    return line.contains(CORRUPTION_PREFIX);
  }

  /**
   * Returns the failure reason that the damaged manager logged, or an empty string if it logged
   * none.
   */
  String reason() {
    List<String> warnings = victim().warnings();
    return warnings.stream()
        .filter(DamagedCluster::isCorruptionError)
        .map(line ->
            line.substring(line.lastIndexOf(CORRUPTION_PREFIX) + CORRUPTION_PREFIX.length()))
        .findFirst()
        .orElse(warnings.isEmpty() ? "" : warnings.getLast());
  }

  @Override
  public void close() {
    ledger.close();
    managers.close();
  }
}
