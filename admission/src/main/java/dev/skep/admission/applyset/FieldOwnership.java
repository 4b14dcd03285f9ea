package dev.skep.admission.applyset;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.diff.FieldChange;
import dev.skep.api.model.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Tracks field-level ownership for nodes and the cluster object, which exist independently of
 * manifests. A label owned by the apply set is removed when it is deleted from the manifests.
 * Fields that the set does not own are preserved.
 */
record FieldOwnership(ApplySetMembers members) {
  private static final String LABEL_PREFIX = "labels.";

  /**
   * Returns the labels that the object will have once the manifests are applied.
   *
   * @param desired the labels in the manifests
   */
  Map<String, String> labels(Resource object, Map<String, String> desired) {
    Map<String, String> labels = new TreeMap<>(object.meta().labels());
    for (String field : members.fieldsOf(object)) {
      if (field.startsWith(LABEL_PREFIX) && members.ownerOf(object, field).isEmpty()) {
        labels.remove(field.substring(LABEL_PREFIX.length()));
      }
    }
    labels.putAll(desired);
    return labels;
  }

  /** Returns whether the apply set has set a field before, and no other set owns it. */
  boolean ownsAlone(Resource object, String field) {
    return members.fieldsOf(object).contains(field) && members.ownerOf(object, field).isEmpty();
  }

  /** Returns the spec fields and the labels combined in one map. */
  static Map<String, String> fields(Map<String, String> labels, Map<String, String> spec) {
    Map<String, String> fields = new TreeMap<>(spec);
    labels.forEach((key, value) -> fields.put(LABEL_PREFIX + key, value));
    return fields;
  }

  /**
   * Claims fields for the apply set. The request is rejected if it changes a field that another set
   * owns.
   *
   * @param before the current fields of the object
   * @param desired the fields that the manifests specify
   */
  void claim(Resource object, Map<String, String> before, Map<String, String> desired) {
    for (Map.Entry<String, String> field : desired.entrySet()) {
      Optional<String> owner = members.ownerOf(object, field.getKey());
      if (owner.isPresent() && !field.getValue().equals(before.get(field.getKey()))) {
        throw Rejection.failedPrecondition(
            ("%s of %s %s is managed by set %s with a different value; change it in that set's"
                    + " manifests")
                .formatted(
                    field.getKey(),
                    object.kind().displayName(),
                    object.meta().name(),
                    owner.get()));
      }
    }
    members.claimFields(object, desired.keySet());
  }

  /** Returns the differences between two versions of an object's fields. */
  static List<FieldChange> between(Map<String, String> before, Map<String, String> after) {
    Map<String, String> all = new TreeMap<>(before);
    all.putAll(after);
    List<FieldChange> changes = new ArrayList<>();
    for (String field : all.keySet()) {
      String oldValue = before.getOrDefault(field, "");
      String newValue = after.getOrDefault(field, "");
      if (!oldValue.equals(newValue)) {
        changes.add(new FieldChange(field, oldValue, newValue, ""));
      }
    }
    return changes;
  }
}
