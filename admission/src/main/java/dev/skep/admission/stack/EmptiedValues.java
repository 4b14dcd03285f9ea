package dev.skep.admission.stack;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.diff.FieldChange;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.UnsetValue;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Rejects an apply that overwrites a deployed value with one whose variable is not set, which
 * usually means another shell or a missing env file. A new value only gets the parser's warning.
 * Force does not help, because the file can say that the value may be empty. Messages never have a
 * value, which can be a password.
 */
public final class EmptiedValues {
  private final Tree before;
  private final Tree after;
  private final List<ObjectChange> changes;

  private EmptiedValues(Tree before, Tree after, List<ObjectChange> changes) {
    this.before = before;
    this.after = after;
    this.changes = changes;
  }

  /** Checks the stacks of an apply against the changes that admission has computed for them. */
  public static void check(
      ClusterState state, List<DesiredStack> stacks, List<ObjectChange> changes) {
    List<String> problems =
        stacks.stream()
            .filter(stack -> !stack.unsetValues().isEmpty())
            .flatMap(stack -> problemsOf(state, stack, changes))
            .distinct()
            .toList();
    if (!problems.isEmpty()) {
      throw Rejection.failedPrecondition(
          String.join("\n", AdmissionWarning.truncate(problems)), "Nothing was changed.");
    }
  }

  private static Stream<String> problemsOf(
      ClusterState state, DesiredStack stack, List<ObjectChange> changes) {
    String deployed =
        state
            .stackByName(stack.name())
            .filter(it -> !it.isRemoving())
            .map(Stack::manifest)
            .orElse("");
    EmptiedValues values = new EmptiedValues(parse(deployed), parse(stack.manifest()), changes);
    return stack.unsetValues().stream()
        .filter(values::overwrites)
        .map(value -> describe(stack.name(), value));
  }

  private static Tree parse(String manifest) {
    return manifest.isEmpty() ? Scalar.NULL_VALUE : JsonReader.read(manifest);
  }

  private boolean overwrites(UnsetValue value) {
    List<String> field = value.path().subList(2, value.path().size());
    String section = value.path().getFirst();
    if (section.equals("secrets") || section.equals("configs")) {
      // The manifest has no content, and the path of a file differs between checkouts.
      if (List.of(List.of("content"), List.of("environment"), List.of("file")).contains(field)) {
        return fieldsOf(section.equals("secrets") ? Kind.SECRET : Kind.CONFIG, value.object())
            .anyMatch(change -> change.path().equals("content") && !change.before().isEmpty());
      }
    } else if (before.isNull() || (!field.isEmpty() && field.getFirst().equals("environment"))) {
      // Another command can have set a variable, and the Docker API stores no manifest.
      return overwritesLiveField(value.object(), String.join(".", field));
    }
    Tree old = at(before, value.path());
    Tree next = at(after, value.path());
    if (value.item() == UnsetValue.NO_ITEM) {
      return !isEmpty(old) && !plain(old).equals(plain(next));
    }
    List<Object> oldItems = plainItems(old);
    List<Object> nextItems = plainItems(next);
    return nextItems.stream().skip(value.item()).limit(1).noneMatch(oldItems::contains)
        && !nextItems.containsAll(oldItems);
  }

  private boolean overwritesLiveField(String service, String path) {
    return fieldsOf(Kind.SERVICE, service)
        .filter(change -> change.path().equals(path) || change.path().startsWith(path + "["))
        .anyMatch(change -> !change.before().isEmpty() && !change.before().equals("\"\""));
  }

  private Stream<FieldChange> fieldsOf(Kind kind, String name) {
    return changes.stream()
        .filter(it ->
            it.action() == ObjectChange.Action.UPDATED
                && it.kind() == kind
                && it.name().equals(name))
        .flatMap(it -> it.fields().stream());
  }

  private static Tree at(Tree manifest, List<String> path) {
    Tree value = manifest;
    for (String key : path) {
      value = value.at(key);
    }
    return value;
  }

  private static boolean isEmpty(Tree value) {
    return value.text().isEmpty() && value.items().isEmpty() && value.fields().isEmpty();
  }

  /** Returns a form of a value that is compared without its position. */
  private static Object plain(Tree value) {
    return List.of(
        value.text(),
        plainItems(value),
        value.fields().entrySet().stream()
            .map(it -> Map.entry(it.getKey(), plain(it.getValue())))
            .collect(Collectors.toSet()));
  }

  private static List<Object> plainItems(Tree list) {
    return list.items().stream().map(EmptiedValues::plain).toList();
  }

  private static String describe(String stack, UnsetValue value) {
    String template =
        switch (value.origin()) {
          case REFERENCE ->
              "variable %1$s is not set, so %2$s of stack %3$s would lose its current value; set the variable, or write ${%1$s:-} if it may be empty";
          case PASS_THROUGH ->
              "variable %1$s is not set, so %2$s of stack %3$s would lose its current value; set the variable, or write %1$s=${%1$s:-} under 'environment' if it may be empty";
          case ENV_FILE ->
              "an env file builds %1$s from a variable that is not set, so %2$s of stack %3$s would lose its current value; set that variable, or write it as ${NAME:-} if it may be empty";
        };
    return template.formatted(value.variable(), String.join(".", value.path()), stack);
  }
}
