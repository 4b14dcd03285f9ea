package dev.skep.admission.gitsync;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.AdmissionFixture.Operation;
import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.intent.DesiredGitSource;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.intent.SyncAttempt;
import dev.skep.api.model.GitCommit;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Creates Git sources and applies objects on their behalf. */
record SourceFixture(AdmissionFixture cluster) {
  SourceFixture() {
    this(AdmissionFixture.with(new Mutation.Put(Samples.cluster())));
  }

  /** Returns a source that prunes the given apply set. */
  static DesiredGitSource desired(String name, String set) {
    return new DesiredGitSource(
        name, Map.of(), GitSourceSpec.of("https://git.example/a", set).withPrune(true));
  }

  static Operation create(String name, String set) {
    return (state, request) ->
        GitSourceAdmission.create(state, request, desired(name, set), Map.of());
  }

  /** Returns stacks that each have one service, named {@code web}. */
  static DesiredObjects stacks(String... names) {
    return DesiredObjects.of().withStacks(Stream.of(names).map(SourceFixture::stack).toList());
  }

  static DesiredStack stack(String name) {
    ServiceSpec web =
        AdmissionFixture.withLabels(
            Samples.spec(name + "_web", 1), Map.of(Stack.NAMESPACE_LABEL, name));
    return new DesiredStack(name, "the manifest", List.of(web), List.of(), List.of(), List.of());
  }

  static Operation apply(String set, DesiredObjects objects, Set<ObjectName> transferred) {
    ApplyOptions options = new ApplyOptions(Optional.of(set), true, List.of(), transferred, false);
    return (state, request) ->
        ApplySetAdmission.apply(state, request, objects, StagedPayloads.none(), options);
  }

  /** Creates a source and applies its first commit. */
  void add(String name, DesiredObjects objects) {
    cluster.request(create(name, name));
    sync(name, objects, Set.of());
  }

  void sync(String name, DesiredObjects objects, Set<ObjectName> transferred) {
    cluster.request(syncOperation(name, objects, transferred));
  }

  Operation syncOperation(String name, DesiredObjects objects, Set<ObjectName> transferred) {
    GitSource source = source(name);
    GitCommit commit = new GitCommit("ab".repeat(20), "anna", "Deploy");
    SyncAdmission sync = new SyncAdmission(new SyncAttempt(source, commit.id(), false), commit);
    return (state, user) -> {
      Request request =
          new Request(user.transaction(), user.receivedAt(), source.actor(commit.id()));
      AdmittedRequest manifests = apply(name, objects, transferred).apply(state, request);
      return sync.applied(state, request, manifests, "digest", List.of());
    };
  }

  GitSource source(String name) {
    return GitSourceAdmission.find(cluster.state(), name);
  }
}
