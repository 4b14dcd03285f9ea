package dev.skep.server.cluster.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.access.AccessReview;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.token.TokenAdmission;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Quota;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Token;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.RegistryLogin;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.ops.view.WatchEntries;
import java.lang.reflect.Proxy;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class ClusterAccessTest {
  private static final Id NODE = Samples.id("n");

  private final SecureRandom random = new SecureRandom();
  private final Store store = new InMemoryStore(NODE, InstantSource.system(), Runnable::run);
  private final ClusterAccess access =
      new ClusterAccess(
          store,
          new EnvelopeCipher(ClusterKey.generate(random), random),
          InstantSource.system(),
          random);

  ClusterAccessTest() {
    store.commit(Transaction.of(Id.random(random), List.of(new Mutation.Put(Samples.node("n")))));
  }

  private ClusterAccess accessTo(Store other) {
    return new ClusterAccess(
        other,
        new EnvelopeCipher(ClusterKey.generate(random), random),
        InstantSource.system(),
        random);
  }

  /** Returns a proxy for the store that overrides the result of one method. */
  private Store storeOverriding(String name, Supplier<Object> response) {
    return (Store)
        Proxy.newProxyInstance(
            Store.class.getClassLoader(),
            new Class<?>[] {Store.class},
            (_, method, arguments) ->
                method.getName().equals(name) ? response.get() : method.invoke(store, arguments));
  }

  @Test
  void commitsAdmittedRequest() throws Exception {
    SubmitResult result = await(access.submit("test", ClusterAccessTest::drain));

    assertThat(result.committed().changes()).isNotEmpty();
    assertThat(store.state().node(NODE).orElseThrow().availability())
        .isEqualTo(Node.Availability.DRAIN);
  }

  @Test
  void ignoresCredentialsThatCannotBeDecrypted() throws Exception {
    ClusterAccess restored =
        new ClusterAccess(
            store,
            new EnvelopeCipher(ClusterKey.generate(random), random),
            InstantSource.system(),
            random);
    PayloadVersion foreign = await(restored.stage("test", Bytes.utf8("login")));
    createService("web", "other");
    Service web = store.state().serviceByName("web").orElseThrow();
    Service withLogin = web.withLogins(List.of(new RegistryLogin("reg:5000/app", foreign)));
    store.commit(Transaction.of(Id.random(random), List.of(new Mutation.Put(withLogin))));
    assertThat(store.state().service(web.id()).orElseThrow().logins()).hasSize(1);

    assertThat(
            RequestLogins.empty()
                .withClusterFallback(access, Access.ADMIN)
                .apply(ImageName.of("reg:5000/app:1")))
        .isEmpty();
  }

  @Test
  void repeatsAdmissionAfterTermChange() throws Exception {
    Leadership deposed =
        new Leadership() {
          @Override
          public View view() {
            return new View(99, Optional.of(NODE), true);
          }

          @Override
          public AutoCloseable listen(Consumer<View> listener) {
            throw new AssertionError("unexpected call to listen()");
          }
        };
    AtomicInteger decisions = new AtomicInteger();

    await(
        accessTo(storeOverriding("leadership", () -> deposed))
            .submit(
                "test",
                (state, request) -> {
                  decisions.incrementAndGet();
                  return drain(state, request);
                }));

    assertThat(decisions).hasValue(2);
    assertThat(store.state().node(NODE).orElseThrow().availability())
        .isEqualTo(Node.Availability.DRAIN);
  }

  @Test
  void repeatsAdmissionOnNewerStateAfterConflict() throws Exception {
    AtomicInteger decisions = new AtomicInteger();

    await(
        access.submit(
            "test",
            (state, request) -> {
              if (decisions.incrementAndGet() == 1) {
                // A concurrent request commits first.
                await(access.submit("other", ClusterAccessTest::pause));
              }
              return drain(state, request);
            }));

    assertThat(decisions).hasValue(2);
    assertThat(store.state().node(NODE).orElseThrow().availability())
        .isEqualTo(Node.Availability.DRAIN);
  }

  @Test
  void repeatsAdmissionWhenStoreRejectsAfterConcurrentWrite() {
    AtomicInteger decisions = new AtomicInteger();

    CompletionStage<SubmitResult> late =
        access.submit(
            "test",
            (state, request) -> {
              if (state.serviceByName("web").isPresent()) {
                throw Rejection.alreadyExists("web already exists");
              }
              decisions.incrementAndGet();
              createService("web", "other");
              return web(request, "web");
            });

    assertThatThrownBy(() -> await(late)).hasMessage("web already exists");
    assertThat(decisions).hasValue(1);
  }

  @Test
  void doesNotRetryWhenLatestStateRejectsTransaction() {
    createService("web", "other");
    AtomicInteger decisions = new AtomicInteger();

    CompletionStage<SubmitResult> rejected =
        access.submit(
            "test",
            (state, request) -> {
              decisions.incrementAndGet();
              return web(request, "web");
            });

    assertThatThrownBy(() -> await(rejected)).hasMessageContaining("name conflicts");
    assertThat(decisions).hasValue(1);
  }

  private void createService(String name, String id) {
    store.commit(Transaction.of(Id.random(random), service(name, id)));
  }

  private static AdmittedRequest web(Request request, String id) {
    return new AdmittedRequest(
        Transaction.of(request.transaction(), service("web", id)), List.of());
  }

  private static List<Mutation> service(String name, String id) {
    ServiceRevision revision =
        ServiceRevision.of(Samples.id(id + "@1"), Samples.id(id), 1, Samples.spec(name, 1));
    Service service = Service.create(Metadata.of(Samples.id(id), name, Map.of()), revision.id());
    return List.of(new Mutation.Put(revision), new Mutation.Put(service));
  }

  @Test
  void outcomeStaysUnknownWhenRetryFails() {
    Queue<StoreException> responses =
        new ArrayDeque<>(
            List.of(
                new StoreException.OutcomeUnknown("no response"),
                new StoreException.NoQuorum("the disks are full")));
    Store failing =
        storeOverriding("commit", () -> CompletableFuture.failedStage(responses.remove()));

    CompletionStage<SubmitResult> submitted =
        accessTo(failing).submit("test", ClusterAccessTest::drain);

    assertThatThrownBy(() -> await(submitted))
        .isInstanceOf(StoreException.OutcomeUnknown.class)
        .hasMessage("the disks are full");
  }

  @Test
  void emptyTransactionIsNotCommitted() throws Exception {
    var before = store.state().revision();

    SubmitResult result =
        await(
            access.submit(
                "test",
                (state, request) ->
                    new AdmittedRequest(
                        Transaction.of(request.transaction(), List.of()), List.of())));

    assertThat(result.committed().revision()).isEqualTo(before);
    assertThat(store.state().revision()).isEqualTo(before);
  }

  @Test
  void propagatesRejectionUnchanged() {
    CompletionStage<SubmitResult> rejected =
        access.submit(
            "test",
            (state, request) -> {
              throw Rejection.notFound("object not found");
            });

    assertThatThrownBy(() -> await(rejected))
        .isInstanceOf(RejectedException.class)
        .hasMessage("object not found");
  }

  @Test
  void propagatesExceptionFromAdmission() {
    CompletionStage<SubmitResult> failed =
        access.submit(
            "test",
            (state, request) -> {
              throw new IllegalStateException("simulated bug");
            });

    assertThatThrownBy(() -> await(failed)).hasMessage("simulated bug");
  }

  @Test
  void stagedContentIsStoredEncryptedAndCanBeDecrypted() throws Exception {
    Bytes content = Bytes.utf8("correct horse");

    PayloadVersion version = await(access.stage("test", content));

    assertThat(access.decrypt(version)).isEqualTo(content);
    assertThat(version.digest()).isEqualTo(access.digest(content));
    assertThat(version.sizeBytes()).isEqualTo(content.length());
    assertThat(store.state().resource(Kind.BLOB, version.blob())).isPresent();
    assertThat(store.state().resource(Kind.BLOB, version.blob()).toString())
        .doesNotContain("horse");
  }

  @Test
  void requestsToDifferentManagersCannotTogetherExceedAQuota() {
    Access deployer = createToken("ci", 3);
    Access other = createToken("cd", 2);

    assertExceedsQuota(deployer, createTwoTasks(other, "shop_first"));
  }

  @Test
  void tokensWithOverlappingPatternsCannotTogetherExceedAQuota() {
    Access deployer = createToken("ci", "sh*", 3);
    Access other = createToken("cd", "shop*", 3);

    assertExceedsQuota(deployer, createTwoTasks(other, "shop_first"));
  }

  @Test
  void gitSourceCannotOvertakeATokenPastAQuota() {
    Access deployer = createToken("ci", "sh*", 3);
    GitSource source = createSource();

    assertExceedsQuota(
        deployer,
        (state, request) -> {
          AdmittedRequest admitted =
              createTwoTasks(source.spec().access(), "shop_first").evaluate(state, request);
          // A sync records its result in the source, in the same transaction.
          List<Mutation> mutations = new ArrayList<>(admitted.transaction().mutations());
          mutations.add(new Mutation.Put(state.gitSource(source.id()).orElseThrow()));
          return admitted.withTransaction(admitted.transaction().withMutations(mutations));
        });
  }

  @Test
  void tokenCannotOvertakeAGitSourcePastAQuota() {
    Access other = createToken("ci", "sh*", 3);

    assertExceedsQuota(createSource().spec().access(), createTwoTasks(other, "shop_first"));
  }

  @Test
  void deployerOfAnotherStackDoesNotDelayARequest() {
    Access deployer = createToken("ci", "*", 100);
    Access other = createToken("cd", "blog", 100);
    AtomicInteger evaluations = new AtomicInteger();

    await(
        access.submit(
            "ci",
            deployer,
            (state, request) -> {
              deployOnAnotherManager(other, "blog_" + evaluations.incrementAndGet());
              return createTwoTasks(deployer, "shop_web").evaluate(state, request);
            }));

    assertThat(evaluations).hasValue(1);
  }

  /** Commits another request between the check of a deployer's request and its commit. */
  private void assertExceedsQuota(Access deployer, AdmissionFunction overtaking) {
    AtomicInteger evaluations = new AtomicInteger();
    AdmissionFunction overtaken =
        (state, request) -> {
          if (evaluations.getAndIncrement() == 0) {
            await(accessTo(store).submit("cd", overtaking));
          }
          return createTwoTasks(deployer, "shop_second").evaluate(state, request);
        };

    assertThatThrownBy(() -> await(access.submit("ci", deployer, overtaken)))
        .hasMessageContaining("up to 4 tasks, and the quota is 3");
  }

  @Test
  void requestOutlastsManyRequestsToAnotherManager() throws Exception {
    Access deployer = createToken("ci", 100);
    AtomicInteger evaluations = new AtomicInteger();
    AdmissionFunction overtaken =
        (state, request) -> {
          if (evaluations.incrementAndGet() <= 22) {
            deployOnAnotherManager(deployer, "shop_" + evaluations);
          }
          return createTwoTasks(deployer, "shop_last").evaluate(state, request);
        };

    await(access.submit("ci", deployer, overtaken));

    assertThat(store.state().serviceByName("shop_last")).isPresent();
  }

  @Test
  void requestsOfADeployerDoNotDelayTheRevocationOfItsToken() throws Exception {
    Access deployer = createToken("ci", 100);
    AtomicInteger evaluations = new AtomicInteger();

    await(
        access.submit(
            "root",
            (state, request) -> {
              deployOnAnotherManager(deployer, "shop_" + evaluations.incrementAndGet());
              return TokenAdmission.revoke(state, request, "ci");
            }));

    assertThat(evaluations).hasValue(1);
    assertThat(store.state().count(Kind.TOKEN)).isZero();
  }

  @Test
  void watchersDoNotSeeThatARequestIncrementsTheVersionOfAToken() throws Exception {
    Access deployer = createToken("ci", 100);

    SubmitResult result = await(access.submit("ci", deployer, createTwoTasks(deployer, "shop_a")));

    assertThat(WatchEntries.of(result.committed()).toString())
        .contains("shop_a")
        .doesNotContain("token");
  }

  private static Access deployer(String pattern, int tasks) {
    return new Access(
        Access.Role.DEPLOYER,
        List.of(pattern),
        Set.of(Access.Grant.EXTERNAL_NETWORKS),
        List.of(),
        new Quota(tasks, 0, 0, 0));
  }

  private GitSource createSource() {
    GitSource sample = Samples.source("repo");
    GitSource source = sample.withSpec(sample.spec().withAccess(deployer("shop*", 3)));
    store.commit(Transaction.of(Id.random(random), List.of(new Mutation.Put(source))));
    return source;
  }

  private Access createToken(String name, int tasks) {
    return createToken(name, "shop", tasks);
  }

  private Access createToken(String name, String pattern, int tasks) {
    Access deployer = deployer(pattern, tasks);
    Token token =
        new Token(Metadata.of(Samples.id(name), name, Map.of()), deployer, "h", "", "root", null);
    store.commit(Transaction.of(Id.random(random), List.of(new Mutation.Put(token))));
    return deployer;
  }

  private void deployOnAnotherManager(Access deployer, String service) {
    await(accessTo(store).submit("ci", deployer, createTwoTasks(deployer, service)));
  }

  private static AdmissionFunction createTwoTasks(Access deployer, String name) {
    String stack = name.substring(0, name.indexOf('_'));
    ServiceSpec spec = Samples.spec(name, 2).withLabels(Map.of(Stack.NAMESPACE_LABEL, stack));
    return (state, request) ->
        AccessReview.of(
            state,
            deployer,
            new AdmittedRequest(
                Transaction.of(request.transaction(), Samples.create(spec)), List.of()));
  }

  @Test
  void errorForMissingContentIncludesDigest() {
    PayloadVersion missing = new PayloadVersion("d1", Samples.id("gone"), 1);

    assertThatThrownBy(() -> access.decrypt(missing)).hasMessageContaining("d1");
  }

  private static AdmittedRequest drain(ClusterState state, Request request) {
    return setAvailability(state, request, Node.Availability.DRAIN);
  }

  private static AdmittedRequest pause(ClusterState state, Request request) {
    return setAvailability(state, request, Node.Availability.PAUSE);
  }

  private static AdmittedRequest setAvailability(
      ClusterState state, Request request, Node.Availability availability) {
    Node node = state.node(NODE).orElseThrow();
    return new AdmittedRequest(
        new Transaction(
            request.transaction(),
            List.of(Transaction.Precondition.unchanged(node)),
            List.of(new Mutation.Put(node.withAvailability(availability))),
            Transaction.ANY_TERM),
        List.of());
  }

  private static <T> T await(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new AssertionError(e);
    } catch (InterruptedException | java.util.concurrent.TimeoutException e) {
      throw new AssertionError(e);
    }
  }
}
