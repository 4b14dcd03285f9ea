package dev.skep.server.ops.view;

import dev.skep.admission.diff.FieldChange;
import dev.skep.admission.gitsync.GitSourceAdmission;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.model.DecryptionKey;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSync;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.compose.ManifestSpecs;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.DecryptionKeyView;
import dev.skep.api.wire.rest.GitSourceView;
import dev.skep.controllers.health.ClusterHealth;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Builds the API views of Git sources and decryption keys. */
public final class GitSourceViews {
  private GitSourceViews() {}

  /** Returns the view of the source with a name or ID, or rejects the request. */
  public static GitSourceView of(ClusterHealth health, String ref) {
    return of(health, GitSourceAdmission.find(health.state(), ref));
  }

  public static GitSourceView of(ClusterHealth health, GitSource source) {
    return new GitSourceView(
        source.id().toString(),
        source.meta().name(),
        source.meta().labels(),
        ManifestSpecs.of(source),
        health.of(source),
        source.generation(),
        Math.max(
            source.latest().map(GitSync::generation).orElse(0L),
            Optional.ofNullable(source.error()).map(GitSource.FetchError::generation).orElse(0L)),
        source.syncs().reversed().stream().map(GitSourceViews::of).toList(),
        source.drift().stream()
            .map(it ->
                new GitSourceView.Difference(
                    it.kind().displayName(), it.name(), it.field(), it.change(), it.author()))
            .toList(),
        QuotaViews.of(health.state(), source).orElse(null),
        source.meta().createdAt(),
        source.meta().updatedAt());
  }

  private static GitSourceView.Sync of(GitSync sync) {
    return new GitSourceView.Sync(
        sync.number(),
        sync.commit().id(),
        sync.commit().author(),
        sync.commit().subject(),
        sync.generation(),
        sync.selfHeal(),
        sync.at(),
        sync.outcome().wireName(),
        sync.message(),
        sync.changes(),
        sync.problems());
  }

  public static DecryptionKeyView of(DecryptionKey key) {
    return new DecryptionKeyView(
        key.id().toString(),
        key.meta().name(),
        key.recipient(),
        key.stacks(),
        key.meta().createdAt());
  }

  /** Hides the values in a source's diff that the client may not see. */
  public static ChangeReport redact(ChangeReport plan, Redaction redaction) {
    return new ChangeReport(
        plan.stack(),
        plan.set(),
        plan.revision(),
        plan.dryRun(),
        plan.changes().stream()
            .map(change ->
                redaction.access().manages(change.stack()) || !isConfidential(change.kind())
                    ? change
                    : new ChangeReport.ObjectChange(
                        change.action(),
                        change.kind(),
                        change.name(),
                        change.id(),
                        change.stack(),
                        change.replacesTasks(),
                        change.fields().stream().map(GitSourceViews::hide).toList(),
                        List.of()))
            .toList(),
        plan.warnings(),
        plan.tasks(),
        plan.requiresForce());
  }

  private static boolean isConfidential(String kind) {
    return Arrays.stream(Kind.values())
        .filter(stored -> stored.displayName().equals(kind))
        .flatMap(stored -> ManifestKind.declaring(stored).stream())
        .anyMatch(ManifestKind::isConfidential);
  }

  private static ChangeReport.FieldChange hide(ChangeReport.FieldChange field) {
    UnaryOperator<String> hide = value -> value.isEmpty() ? value : Redaction.HIDDEN;
    return new FieldChange(field.path(), "", "", "").isNonSensitive()
        ? field
        : new ChangeReport.FieldChange(
            field.path(), hide.apply(field.before()), hide.apply(field.after()), field.setBy());
  }
}
