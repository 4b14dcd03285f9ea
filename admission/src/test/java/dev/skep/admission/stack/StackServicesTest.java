package dev.skep.admission.stack;

import static dev.skep.admission.AdmissionFixture.inStack;
import static dev.skep.admission.AdmissionFixture.services;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests how applying a stack affects its services and the stack object itself. */
class StackServicesTest {
  private static final ServiceSpec WEB = inStack("shop_web", 2);
  private static final ServiceSpec DB = inStack("shop_db", 1);

  private static AdmissionFixture applied(ServiceSpec... specs) {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services(specs));
    return fixture;
  }

  @Test
  void firstApplyCreatesServicesAndStack() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    AdmittedRequest admitted = fixture.apply(services(WEB, DB));
    assertThat(AdmissionFixture.describeChanges(admitted))
        .containsExactlyInAnyOrder(
            "service shop_web created", "service shop_db created", "stack shop created");
    assertThat(fixture.spec("shop_web")).isEqualTo(WEB);
    assertThat(fixture.service("shop_web").number()).isEqualTo(1);
    assertThat(fixture.service("shop_web").meta().labels())
        .isEqualTo(AdmissionFixture.stackLabels());
    assertThat(fixture.stack().manifest()).isEqualTo("the manifest");
    assertThat(fixture.stack().revisions())
        .singleElement()
        .extracting(Stack.Revision::services)
        .isEqualTo(
            Map.of(
                "shop_web", fixture.service("shop_web").revision(),
                "shop_db", fixture.service("shop_db").revision()));
    assertThat(fixture.lastEvent().message()).isEqualTo("root@test: services: 2 created");
  }

  @Test
  void reapplyingSameStackChangesNothing() {
    AdmissionFixture fixture = applied(WEB, DB);
    AdmittedRequest again = fixture.apply(services(WEB, DB));
    assertThat(again.changesNothing()).isTrue();
    assertThat(again.transaction().preconditions()).isNotEmpty();
    assertThat(AdmissionFixture.describeChanges(again))
        .containsExactlyInAnyOrder(
            "service shop_web unchanged", "service shop_db unchanged", "stack shop unchanged");
  }

  @Test
  void createsUpdatesAndRemovesServicesInOneApply() {
    AdmissionFixture fixture = applied(WEB, DB, inStack("shop_old", 1));
    Service web = fixture.service("shop_web");
    Service db = fixture.service("shop_db");
    Id old = fixture.service("shop_old").id();
    AdmittedRequest admitted =
        fixture.apply(services(inStack("shop_web", 3), DB, inStack("shop_new", 1)));
    assertThat(AdmissionFixture.describeChanges(admitted))
        .containsExactlyInAnyOrder(
            "service shop_web updated",
            "service shop_db unchanged",
            "service shop_new created",
            "service shop_old removed",
            "stack shop updated");
    assertThat(fixture.service("shop_web").id()).isEqualTo(web.id());
    assertThat(fixture.service("shop_web").previousRevision()).isEqualTo(web.revision());
    assertThat(fixture.service("shop_db")).isEqualTo(db);
    assertThat(fixture.state().service(old).orElseThrow().isRemoving()).isTrue();
    assertThat(fixture.state().serviceByName("shop_old")).isEmpty();
    assertThat(fixture.stack().revisions().getLast().services())
        .containsOnlyKeys("shop_web", "shop_db", "shop_new");
    assertThat(fixture.lastEvent().message())
        .isEqualTo("root@test: services: 1 created, 1 updated, 1 removed");
  }

  /**
   * Without this conflict, a concurrent scale request would leave the stack with a mix of changes
   * from both requests.
   */
  @Test
  void conflictsWhenUnchangedServiceIsModifiedBeforeCommit() {
    AdmissionFixture fixture = applied(WEB, DB);
    AdmittedRequest stale =
        fixture.evaluate(
            AdmissionFixture.applyOperation(
                services(WEB, inStack("shop_db", 3)), StagedPayloads.none()));
    fixture.request((state, request) -> ServiceAdmission.scale(state, request, "shop_web", 9));
    assertThat(fixture.commit(stale.transaction()))
        .isInstanceOf(TransactionOutcome.Conflicted.class);
  }

  @Test
  void reapplyRevertsManualScaling() {
    AdmissionFixture fixture = applied(WEB);
    fixture.request((state, request) -> ServiceAdmission.scale(state, request, "shop_web", 9));
    fixture.apply(services(WEB));
    assertThat(fixture.spec("shop_web")).isEqualTo(WEB);
    assertThat(fixture.service("shop_web").number()).isEqualTo(3);
  }

  @Test
  void storesEditedManifestEvenIfServicesAreUnchanged() {
    AdmissionFixture fixture = applied(WEB);
    DesiredStack reworded =
        new DesiredStack(
            AdmissionFixture.STACK, "# reworded", List.of(WEB), List.of(), List.of(), List.of());
    assertThat(AdmissionFixture.describeChanges(fixture.apply(reworded)))
        .containsExactlyInAnyOrder("service shop_web unchanged", "stack shop updated");
    assertThat(fixture.stack().manifest()).isEqualTo("# reworded");
    assertThat(fixture.stack().revisions()).hasSize(1);
    assertThat(fixture.lastEvent().message()).isEqualTo("root@test: applied; no services changed");
  }

  @Test
  void retainsOnlyMostRecentRevisions() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    for (int replicas = 1; replicas <= Stack.MAX_REVISIONS + 3; replicas++) {
      fixture.apply(services(inStack("shop_web", replicas)));
    }
    assertThat(fixture.stack().revisions())
        .extracting(Stack.Revision::number)
        .containsExactly(4L, 5L, 6L, 7L, 8L, 9L, 10L, 11L, 12L, 13L);
  }

  @Test
  void doesNotModifyServicesOutsideStack() {
    AdmissionFixture fixture =
        AdmissionFixture.empty().and(Samples.create(Samples.spec("lonely", 1)));
    fixture.apply(services(WEB));
    fixture.apply(services());
    assertThat(fixture.state().serviceByName("lonely")).isPresent();
    assertThat(fixture.state().serviceByName("shop_web")).isEmpty();
  }

  @Test
  void rejectsNameOfServiceOutsideStack() {
    AdmissionFixture fixture =
        AdmissionFixture.empty().and(Samples.create(Samples.spec("shop_web", 1)));
    assertThat(fixture.applyRejection(services(DB, WEB)))
        .isEqualTo(
            new Rejection.AlreadyExists(
                "name conflicts with an existing object: service shop_web already exists"));
  }

  @Test
  void rejectsCommitWhenNameWasTakenAfterAdmission() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    AdmittedRequest stale = fixture.evaluateApply(services(WEB));
    fixture.and(Samples.create(Samples.spec("shop_web", 1)));
    assertThat(fixture.commit(stale.transaction()))
        .isEqualTo(
            new TransactionOutcome.Rejected(
                "name conflicts with an existing object: service shop_web already exists"));
    assertThat(fixture.state().idByName(Kind.STACK, AdmissionFixture.STACK)).isEmpty();
  }

  @Test
  void rejectsWholeStackIfOneServiceIsInvalid() {
    AdmissionFixture fixture = applied(WEB);
    ServiceSpec invalid = inStack("shop_bad", -1);
    assertThat(fixture.applyRejection(services(inStack("shop_web", 7), DB, invalid)))
        .isEqualTo(new Rejection.Invalid("Number of replicas must be non-negative"));
    assertThat(fixture.spec("shop_web")).isEqualTo(WEB);
  }

  @Test
  void rejectsServiceDefinedTwice() {
    assertThat(AdmissionFixture.empty().applyRejection(services(WEB, DB, WEB)))
        .isEqualTo(new Rejection.Invalid("service shop_web is defined twice"));
  }

  @Test
  void rejectsInvalidStackName() {
    DesiredStack invalidName =
        new DesiredStack("a b", "", List.of(), List.of(), List.of(), List.of());
    assertThat(AdmissionFixture.empty().applyRejection(invalidName))
        .isInstanceOf(Rejection.Invalid.class);
  }

  @Test
  void rejectsServiceModeChange() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.and(Samples.create(WEB.withMode(new Mode.Global())));
    assertThat(fixture.applyRejection(services(WEB)))
        .isEqualTo(new Rejection.Unsupported("service mode change is not allowed"));
  }

  @Test
  void admissionIsDeterministic() {
    AdmissionFixture fixture = applied(WEB);
    Request request = fixture.nextRequest();
    DesiredStack desired = services(inStack("shop_web", 4), DB);
    Transaction first =
        AdmissionFixture.applyOperation(desired, StagedPayloads.none())
            .apply(fixture.state(), request)
            .transaction();
    Transaction second =
        AdmissionFixture.applyOperation(desired, StagedPayloads.none())
            .apply(fixture.state(), request)
            .transaction();
    assertThat(second).isEqualTo(first);
    assertThat(first.id()).isEqualTo(request.transaction());
    assertThat(first.term()).isEqualTo(Transaction.ANY_TERM);
  }

  @Test
  void conflictsWhenServiceChangedAfterAdmission() {
    AdmissionFixture fixture = applied(WEB);
    AdmittedRequest stale = fixture.evaluateApply(services(inStack("shop_web", 4)));
    assertThat(AdmissionFixture.preconditionKinds(stale.transaction()))
        .containsExactlyInAnyOrder("service", "stack");
    fixture.request((state, request) -> ServiceAdmission.scale(state, request, "shop_web", 9));
    assertThat(fixture.commit(stale.transaction()))
        .isInstanceOf(TransactionOutcome.Conflicted.class);
  }
}
