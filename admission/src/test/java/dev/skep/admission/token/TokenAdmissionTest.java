package dev.skep.admission.token;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.AdmissionFixture.Operation;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.api.model.Access;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Token;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.codec.StoreCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TokenAdmissionTest {
  private final AdmissionFixture fixture = AdmissionFixture.empty();

  private static Operation create(String name, Access access, Duration ttl) {
    return (state, request) ->
        TokenAdmission.create(
            state,
            request,
            new TokenAdmission.NewToken(request.transaction(), name, access, "hash", "", ttl));
  }

  private static Operation create(String name) {
    return create(name, Access.VIEWER, Duration.ZERO);
  }

  private static Operation revoke(String name) {
    return (state, request) -> TokenAdmission.revoke(state, request, name);
  }

  private List<Token> tokens() {
    return fixture.state().resources(Kind.TOKEN).map(Token.class::cast).toList();
  }

  @Test
  void tokenSurvivesTheRaftLogEncoding() {
    Access access = Access.deployer(List.of("shop-*"), Access.Grant.HOST_PORTS);
    for (Operation operation : List.of(create("ci", access, Duration.ofHours(1)), create("ci"))) {
      LogEntry entry = new LogEntry(fixture.evaluate(operation).transaction(), Instant.EPOCH);

      assertThat(StoreCodec.decodeEntry(StoreCodec.encode(entry))).isEqualTo(entry);
    }
  }

  @Test
  void nameIsTakenUntilTheTokenExpires() {
    fixture.request(create("ci", Access.VIEWER, Duration.ofSeconds(2)));

    // Each request advances the fixture's clock by one second.
    assertThat(fixture.rejection(create("ci"))).isInstanceOf(Rejection.AlreadyExists.class);
    fixture.request(create("ci"));

    assertThat(tokens()).singleElement().matches(token -> token.expiresAt() == null);
  }

  @Test
  void rejectsInvalidNamesRightsAndLifetimes() {
    assertThat(
            List.of(
                create(""),
                create("node 1"),
                create("ci", Access.NONE, Duration.ZERO),
                create("ci", Access.deployer(List.of()), Duration.ZERO),
                create("ci", Access.VIEWER, Duration.ofSeconds(-1)),
                create("ci", Access.VIEWER, Duration.ofSeconds(Long.MAX_VALUE))))
        .allSatisfy(it -> assertThat(fixture.rejection(it)).isInstanceOf(Rejection.Invalid.class));
  }

  @Test
  void numberOfTokensIsLimited() {
    fixture.and(
        IntStream.range(0, TokenAdmission.MAX_TOKENS)
            .mapToObj(i -> Metadata.of(Samples.id("t" + i), "t" + i, Map.of()))
            .<Mutation>map(
                meta -> new Mutation.Put(new Token(meta, Access.VIEWER, "h", "", "root", null)))
            .toList());

    assertThat(fixture.rejection(create("ci")).message()).contains("at most 1000 tokens");
  }

  @Test
  void listsTheValidTokensThatARevokedTokenCreated() {
    fixture.request(createdBy("carol", "by-earlier-carol", Duration.ZERO));
    fixture.request(create("carol", Access.ADMIN, Duration.ZERO));
    fixture.request(createdBy("carol", "expired", Duration.ofSeconds(2)));
    fixture.request(createdBy("expired", "ops", Duration.ZERO));
    fixture.request(createdBy("ops", "ci", Duration.ZERO));

    Token carol = TokenAdmission.find(fixture.state(), "carol").orElseThrow();

    fixture.request(revoke("carol"));

    Instant later = carol.meta().createdAt().plus(Duration.ofHours(1));
    assertThat(TokenAdmission.validDescendants(fixture.state(), carol, later))
        .containsExactly("ci", "ops");
  }

  private static Operation createdBy(String creator, String name, Duration ttl) {
    return (state, request) ->
        create(name, Access.ADMIN, ttl)
            .apply(
                state,
                new Request(request.transaction(), request.receivedAt(), "token:" + creator));
  }

  @Test
  void revokesOnlyByExactName() {
    fixture.request(create("ci"));
    String prefix = tokens().getFirst().id().toString().substring(0, 3);

    assertThat(fixture.rejection(revoke(prefix))).isInstanceOf(Rejection.NotFound.class);
    fixture.request(revoke("ci"));

    assertThat(tokens()).isEmpty();
  }
}
