package dev.skep.cli.text;

import dev.skep.api.model.GitCommit;
import dev.skep.api.value.ControlCharacters;
import dev.skep.api.wire.rest.DecryptionKeyView;
import dev.skep.api.wire.rest.GitSourceView;
import dev.skep.api.wire.rest.HealthView;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats Git sources, their syncs and decryption keys. */
public final class GitSourceFormatter {
  private static final int MAX_SUBJECT_WIDTH = 50;

  private GitSourceFormatter() {}

  /** Builds the table of sources. */
  public static TextTable table(List<GitSourceView> sources, boolean wide, Instant now) {
    TextTable table =
        TextTable.of("NAME", "URL", "REF", "PATH", "COMMIT", "SYNCED", "HEALTH", "PROBLEM");
    for (GitSourceView source : sources) {
      Optional<GitSourceView.Sync> latest = source.syncs().stream().findFirst();
      table.addRow(
          source.name(),
          source.spec().at("url").text(),
          source.spec().at("ref").stringMap().values().stream().findFirst().orElse("HEAD"),
          "/" + source.spec().at("path").text(),
          latest.map(sync -> GitCommit.abbreviate(sync.commit())).orElse(""),
          latest.map(sync -> HumanDuration.since(sync.at(), now)).orElse(""),
          source.health().state() + " (" + source.health().reason() + ")",
          source.health().is(HealthView.HEALTHY)
              ? ""
              : wide
                  ? source.health().message()
                  : DockerFormat.truncate(source.health().message(), MAX_SUBJECT_WIDTH));
    }
    return table;
  }

  /** Builds the table of decryption keys. */
  public static TextTable keys(List<DecryptionKeyView> keys, Instant now) {
    TextTable table = TextTable.of("NAME", "PUBLIC KEY", "STACKS", "CREATED");
    keys.forEach(key ->
        table.addRow(
            key.name(),
            key.recipient(),
            String.join(",", key.stacks()),
            HumanDuration.since(key.createdAt(), now)));
    return table;
  }

  /**
   * Returns the commit of a sync, followed by one indented line for each change and problem, except
   * the sync's own message.
   */
  public static String details(GitSourceView.Sync sync) {
    String heading =
        "Commit "
            + GitCommit.abbreviate(sync.commit())
            + (sync.author().isEmpty() ? "" : " by " + sync.author() + ": " + sync.subject());
    return Stream.concat(
            sync.changes().stream(),
            sync.problems().stream().filter(problem -> !problem.equals(sync.message())))
        .map(line -> "\n  " + ControlCharacters.escape(line))
        .collect(Collectors.joining("", ControlCharacters.escape(heading), ""));
  }

  static void describeStatus(GitSourceView source, Instant now, LineBuilder out) {
    QuotaTable.describe(Stream.ofNullable(source.quota()).toList(), out);
    if (!source.drift().isEmpty()) {
      TextTable drift = TextTable.of("OBJECT", "FIELD", "CHANGE", "BY");
      source
          .drift()
          .forEach(it ->
              drift.addRow(it.kind() + " " + it.name(), it.field(), it.change(), it.author()));
      out.add("\nDrift:\n" + drift.toString().stripTrailing());
    }
    out.addIf(!source.syncs().isEmpty(), "\nSyncs (newest first):");
    for (GitSourceView.Sync sync : source.syncs()) {
      out.add(
          "%s, %s%s"
              .formatted(
                  sync.outcome(),
                  HumanDuration.since(sync.at(), now),
                  sync.selfHeal() ? " (self-heal)" : ""));
      out.add(details(sync).indent(2).stripTrailing());
      out.addIf(!sync.message().isEmpty(), "    " + sync.message());
    }
  }
}
