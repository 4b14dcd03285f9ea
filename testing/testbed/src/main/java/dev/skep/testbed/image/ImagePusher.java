package dev.skep.testbed.image;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

/**
 * Pushes images to a registry using the OCI Distribution Specification directly, without an engine.
 *
 * @param registry the registry's host and port
 */
public record ImagePusher(String registry) {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /**
   * Pushes the given images.
   *
   * @throws IOException if the registry is unreachable or rejects a request; the message includes
   *     its response
   */
  public void push(ImageSet set, Iterable<Image> images) throws IOException, InterruptedException {
    try (HttpClient client = HttpClient.newBuilder().connectTimeout(TIMEOUT).build()) {
      for (Image image : images) {
        for (Layer layer : set.layers()) {
          uploadBlob(client, image.repository(), layer.archive(), layer.digest());
        }
        byte[] configuration = set.configuration(image);
        uploadBlob(client, image.repository(), configuration, Digest.of(configuration));
        HttpRequest.Builder manifest =
            request("/v2/" + image.repository() + "/manifests/" + image.tag())
                .header("Content-Type", ImageSet.MANIFEST_TYPE)
                .PUT(BodyPublishers.ofByteArray(set.manifest(image)));
        expect(201, client, manifest);
      }
    }
  }

  private void uploadBlob(HttpClient client, String repository, byte[] content, String digest)
      throws IOException, InterruptedException {
    String blobs = "/v2/" + repository + "/blobs/";
    HttpRequest.Builder exists = request(blobs + digest).method("HEAD", BodyPublishers.noBody());
    if (send(client, exists).statusCode() == 200) {
      return;
    }
    HttpResponse<String> uploadSession =
        expect(202, client, request(blobs + "uploads/").POST(BodyPublishers.noBody()));
    String location = uploadSession.headers().firstValue("Location").orElseThrow();
    String separator = location.contains("?") ? "&" : "?";
    HttpRequest.Builder upload =
        HttpRequest.newBuilder(
                uploadSession.uri().resolve(location + separator + "digest=" + digest))
            .timeout(TIMEOUT)
            .header("Content-Type", "application/octet-stream")
            .PUT(BodyPublishers.ofByteArray(content));
    expect(201, client, upload);
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://" + registry + path)).timeout(TIMEOUT);
  }

  private HttpResponse<String> expect(int status, HttpClient client, HttpRequest.Builder request)
      throws IOException, InterruptedException {
    HttpResponse<String> response = send(client, request);
    if (response.statusCode() != status) {
      throw new IOException(
          "registry %s responded to %s with status %d: %s"
              .formatted(
                  registry, response.request().uri(), response.statusCode(), response.body()));
    }
    return response;
  }

  private static HttpResponse<String> send(HttpClient client, HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return client.send(request.build(), BodyHandlers.ofString());
  }
}
