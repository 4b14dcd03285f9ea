package dev.skep.cli.command.list;

import dev.skep.api.intent.ManifestKind;
import dev.skep.api.model.ApplySet;
import dev.skep.api.wire.rest.ApplySetView;
import java.util.List;

/**
 * Selects the part of an export that can be applied as one apply set. Unowned objects and fields go
 * with the default set, so that the exports of all sets together cover the cluster.
 *
 * @param set the name of the set to export
 * @param sets the apply sets of the cluster
 */
public record ExportScope(String set, List<ApplySetView> sets) {
  /** Selects everything, regardless of its owner. */
  public static final ExportScope ALL = new ExportScope(ApplySet.DEFAULT_NAME, List.of());

  /** Returns whether the export includes the object, or some of its fields. */
  boolean includes(ManifestKind kind, String name) {
    return (isDefault() && isOwnedByField(kind)) || includes(kind, name, "");
  }

  /**
   * Returns whether the export includes a field of an object.
   *
   * @param field a key of the spec, {@code labels.KEY}, or empty for any field
   */
  boolean includes(ManifestKind kind, String name, String field) {
    List<String> owners =
        sets.stream()
            .filter(owner -> owner.members().stream().anyMatch(it -> covers(it, kind, name, field)))
            .map(ApplySetView::name)
            .toList();
    return owners.isEmpty() ? isDefault() : owners.contains(set);
  }

  /** Returns whether sets own individual fields of the objects, instead of whole objects. */
  static boolean isOwnedByField(ManifestKind kind) {
    return kind == ManifestKind.NODE || kind == ManifestKind.CLUSTER;
  }

  private static boolean covers(
      ApplySetView.Member member, ManifestKind kind, String name, String field) {
    return member.kind().equals(kind.displayName())
        && (kind.isSingleton() || member.name().equals(name))
        && (field.isEmpty() || member.fields().contains(field));
  }

  private boolean isDefault() {
    return set.equals(ApplySet.DEFAULT_NAME);
  }
}
