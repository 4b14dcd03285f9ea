package dev.skep.server.dockerapi;

/**
 * An error response of the Docker Engine API, with the status code and message that Docker uses.
 */
final class DockerException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int status;

  DockerException(int status, String message) {
    // These errors are expected, so skip the cost of capturing a stack trace.
    super(message, null, false, false);
    this.status = status;
  }

  static DockerException invalid(String message) {
    return new DockerException(400, message);
  }

  static DockerException notFound(String message) {
    return new DockerException(404, message);
  }

  static DockerException unsupported(String message) {
    return new DockerException(501, DockerErrors.rpc("Unimplemented", message));
  }

  int status() {
    return status;
  }
}
