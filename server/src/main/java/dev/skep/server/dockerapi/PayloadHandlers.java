package dev.skep.server.dockerapi;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.Bytes;
import dev.skep.api.model.Config;
import dev.skep.api.model.Secret;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.docker.ListFilters;
import dev.skep.api.wire.docker.PayloadResponse;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.PayloadView;
import dev.skep.server.ops.view.ObjectViews;
import dev.skep.server.ops.view.PayloadUsers;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Handles the {@code /secrets} and {@code /configs} endpoints. */
final class PayloadHandlers {
  private static final Set<String> FILTERS = Set.of("id", "label", "name", "names");

  private PayloadHandlers() {}

  static List<DockerRoute> routes() {
    return List.of(
        list("/secrets", Kind.SECRET),
        list("/configs", Kind.CONFIG),
        DockerRoute.read(
            "/secrets/{ref}",
            (state, request) ->
                PayloadResponse.of(
                    ObjectViews.of(
                        ObjectLookup.secret(state, request.ref()), PayloadUsers.none()))),
        DockerRoute.read(
            "/configs/{ref}",
            (state, request) -> config(request, ObjectLookup.config(state, request.ref()))),
        create("/secrets/create", Kind.SECRET),
        create("/configs/create", Kind.CONFIG),
        update("/secrets/{ref}/update", Kind.SECRET),
        update("/configs/{ref}/update", Kind.CONFIG),
        remove("/secrets/{ref}", Kind.SECRET),
        remove("/configs/{ref}", Kind.CONFIG));
  }

  private static DockerRoute list(String path, Kind kind) {
    return DockerRoute.read(
        path,
        (state, request) -> {
          ListFilters filters = request.filters(FILTERS);
          return Tree.of(
              state
                  .resources(kind)
                  .filter(it -> filters.matchesPrefix("id", it.id().toString()))
                  .filter(it -> filters.matchesPrefix("name", it.meta().name()))
                  .filter(it -> filters.matchesExactly("names", it.meta().name()))
                  .filter(it -> filters.matchesLabels("label", it.meta().labels()))
                  .map(it ->
                      it instanceof Secret secret
                          ? PayloadResponse.of(ObjectViews.of(secret, PayloadUsers.none()))
                          : config(request, (Config) it))
                  .toList());
        });
  }

  private static Mapping config(DockerRequest request, Config config) {
    return PayloadResponse.of(request.reader().view(config, PayloadUsers.none()));
  }

  private static Mapping readSpec(DockerRequest request, Kind kind) {
    return request.body(kind == Kind.SECRET ? "swarm.SecretSpec" : "swarm.ConfigSpec");
  }

  private static DockerRoute create(String path, Kind kind) {
    return DockerRoute.post(
        path,
        request -> {
          Mapping spec = readSpec(request, kind);
          if (!spec.mappingOrEmpty("Driver").text("Name").isEmpty()) {
            throw DockerException.unsupported("secret drivers are not supported");
          }
          Bytes content = decodeData(spec.text("Data"));
          PayloadView.CreateRequest desired =
              new PayloadView.CreateRequest(
                  spec.text("Name"),
                  spec.at("Labels").stringMap(),
                  spec.mappingOrEmpty("Templating").text("Name"),
                  Base64.getEncoder().encodeToString(content.toArray()));
          return request
              .ops()
              .resources()
              .createPayload(kind, desired)
              .thenApply(changes ->
                  DockerResponse.created(
                      new JsonObjectBuilder()
                          .put("ID", Tree.of(changes.changes().getFirst().id()))));
        });
  }

  /**
   * Creates the update route. Only labels can be changed. Clients either omit the other fields or
   * send them unchanged.
   */
  private static DockerRoute update(String path, Kind kind) {
    return DockerRoute.post(
        path,
        request -> {
          long version = request.version(kind.displayName());
          Mapping spec = readSpec(request, kind);
          Map<String, String> labels = spec.at("Labels").stringMap();
          Optional<Bytes> content =
              Optional.of(spec.text("Data"))
                  .filter(data -> !data.isEmpty())
                  .map(PayloadHandlers::decodeData);
          return request
              .ops()
              .resources()
              .relabelPayload(kind, request.ref(), version, spec.text("Name"), content, labels)
              .thenApply(_ -> DockerResponse.ok());
        });
  }

  private static DockerRoute remove(String path, Kind kind) {
    return DockerRoute.delete(
        path,
        request ->
            request
                .ops()
                .resources()
                .removeWhenReleased(kind, request.ref())
                .thenApply(_ -> DockerResponse.noContent()));
  }

  /**
   * Decodes base64 data. The error message must start like that of older Docker versions, because
   * Swarmpit first sends the user's input unencoded and encodes it only after it receives this
   * error.
   */
  private static Bytes decodeData(String base64) {
    try {
      // Like Go, ignore line breaks, which the base64 command inserts.
      return Bytes.of(Base64.getDecoder().decode(base64.replaceAll("[\\r\\n]", "")));
    } catch (IllegalArgumentException e) {
      long invalidOffset = base64.chars().takeWhile(PayloadHandlers::isBase64).count();
      throw DockerException.invalid("illegal base64 data at input byte " + invalidOffset);
    }
  }

  private static boolean isBase64(int character) {
    return character < 128
        && (Character.isLetterOrDigit(character) || "+/=\r\n".indexOf(character) >= 0);
  }
}
