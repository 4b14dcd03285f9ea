package dev.skep.admission.decision;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.admission.stack.StackAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** Tests looking up nodes, services and stacks by full ID, name or ID prefix. */
class ObjectLookupTest {
  private static final Id FIRST = Id.parse("abcd000000000000000000001");
  private static final Id SECOND = Id.parse("abce000000000000000000002");
  private static final Id THIRD = Id.parse("b000000000000000000000003");

  private static ClusterState nodes(Node... nodes) {
    AdmissionFixture fixture = AdmissionFixture.empty();
    for (Node node : nodes) {
      fixture.and(List.of(new Mutation.Put(node)));
    }
    return fixture.state();
  }

  private static Node node(Id id, String name) {
    return Samples.node(name)
        .withMeta(Metadata.of(id, name, Map.of()))
        .withStatus(new Node.Status(Node.State.READY, "", "address of " + id));
  }

  private static Id findNodeId(ClusterState state, String reference) {
    return ObjectLookup.node(state, reference).id();
  }

  private static Rejection nodeLookupRejection(ClusterState state, String reference) {
    return rejectionOf(() -> ObjectLookup.node(state, reference));
  }

  private static Rejection rejectionOf(ThrowingCallable lookup) {
    return catchThrowableOfType(RejectedException.class, lookup).rejection();
  }

  @Test
  void findsNodeByFullIdNameOrUniquePrefix() {
    ClusterState state = nodes(node(FIRST, "one"), node(SECOND, "two"), node(THIRD, "three"));
    assertThat(findNodeId(state, FIRST.toString())).isEqualTo(FIRST);
    assertThat(findNodeId(state, FIRST.toString().toUpperCase(Locale.ROOT))).isEqualTo(FIRST);
    assertThat(findNodeId(state, "two")).isEqualTo(SECOND);
    assertThat(findNodeId(state, "abce")).isEqualTo(SECOND);
    assertThat(findNodeId(state, "b")).isEqualTo(THIRD);
  }

  @Test
  void prefersFullIdOverNameAndNameOverPrefix() {
    ClusterState state =
        nodes(node(FIRST, "b"), node(SECOND, THIRD.toString()), node(THIRD, "three"));
    assertThat(findNodeId(state, THIRD.toString())).isEqualTo(THIRD);
    assertThat(findNodeId(state, "b")).isEqualTo(FIRST);
  }

  @Test
  void reportsNotFoundWhenNothingMatches() {
    ClusterState state = nodes(node(FIRST, "one"));
    assertThat(nodeLookupRejection(state, "on"))
        .isEqualTo(new Rejection.NotFound("node on not found"));
    assertThat(nodeLookupRejection(state, "")).isEqualTo(new Rejection.NotFound("node  not found"));
    assertThat(nodeLookupRejection(state, FIRST + "0")).isInstanceOf(Rejection.NotFound.class);
    assertThat(rejectionOf(() -> ObjectLookup.service(state, "web")))
        .isEqualTo(new Rejection.NotFound("service web not found"));
  }

  private static ClusterState afterRejoin() {
    Node old = node(SECOND, "host");
    return nodes(old, node(FIRST, "host").withStatus(old.status()));
  }

  @Test
  void hostnameOfRejoinedHostRefersToNewNode() {
    assertThat(findNodeId(afterRejoin(), "host")).isEqualTo(FIRST);
    assertThat(ObjectLookup.findNodeForManifest(afterRejoin(), "host").map(Node::id))
        .contains(FIRST);
    assertThat(findNodeId(afterRejoin(), SECOND.toString())).isEqualTo(SECOND);
  }

  @Test
  void removalByHostnameNeverSelectsNewNodeOfRejoinedHost() {
    assertThat(ObjectLookup.nodeToRemove(afterRejoin(), "host", false).id()).isEqualTo(SECOND);
    assertThat(rejectionOf(() -> ObjectLookup.nodeToRemove(afterRejoin(), "host", true)))
        .isInstanceOf(Rejection.Ambiguous.class);
  }

  @Test
  void reportsAmbiguousReferenceWithMatchCount() {
    ClusterState state = nodes(node(FIRST, "same"), node(SECOND, "same"), node(THIRD, "three"));
    assertThat(nodeLookupRejection(state, "same"))
        .isEqualTo(
            new Rejection.Ambiguous(
                "node same is ambiguous (2 matches found)",
                "Use the node's ID instead. To find it, run 'skep node ls'."));
    assertThat(nodeLookupRejection(state, "abc"))
        .isEqualTo(
            new Rejection.Ambiguous(
                "node abc is ambiguous (2 matches found)",
                "Use the node's ID instead. To find it, run 'skep node ls'."));
  }

  @Test
  void doesNotFindServiceThatIsBeingRemoved() {
    AdmissionFixture fixture = AdmissionFixture.empty().and(Samples.create(Samples.spec("web", 1)));
    Id id = fixture.service("web").id();
    assertThat(ObjectLookup.service(fixture.state(), "web").id()).isEqualTo(id);
    fixture.request((state, request) -> ServiceAdmission.remove(state, request, "web"));
    for (String reference : List.of("web", id.toString())) {
      assertThat(rejectionOf(() -> ObjectLookup.service(fixture.state(), reference)))
          .isInstanceOf(Rejection.NotFound.class);
    }
  }

  @Test
  void findsStackOnlyByNameAndNotDuringRemoval() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(AdmissionFixture.services(AdmissionFixture.inStack("shop_web", 1)));
    Id id = ObjectLookup.stack(fixture.state(), AdmissionFixture.STACK).id();
    assertThat(rejectionOf(() -> ObjectLookup.stack(fixture.state(), id.toString())))
        .isInstanceOf(Rejection.NotFound.class);
    fixture.request(
        (state, request) -> StackAdmission.remove(state, request, AdmissionFixture.STACK));
    assertThat(rejectionOf(() -> ObjectLookup.stack(fixture.state(), AdmissionFixture.STACK)))
        .isEqualTo(new Rejection.NotFound("Nothing found in stack: shop"));
  }

  @Test
  void exceptionCarriesRejectionAndItsMessage() {
    assertThatThrownBy(() -> ObjectLookup.node(ClusterState.EMPTY, "x"))
        .isInstanceOf(RejectedException.class)
        .hasMessage("node x not found")
        .extracting(e -> ((RejectedException) e).rejection())
        .isEqualTo(new Rejection.NotFound("node x not found"));
  }
}
