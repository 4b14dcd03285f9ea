package dev.skep.agent.docker;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.github.dockerjava.api.model.AuthConfig;
import com.github.dockerjava.api.model.AuthConfigurations;
import com.github.dockerjava.core.DockerClientConfig;
import com.github.dockerjava.core.RemoteApiVersion;
import com.github.dockerjava.core.SSLConfig;
import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * A docker-java configuration that has only an address. The library's default configuration would
 * read environment variables and send the credentials in {@code ~/.docker/config.json}.
 */
record EngineClientConfig(URI getDockerHost) implements DockerClientConfig {
  @Override
  public ObjectMapper getObjectMapper() {
    return EngineModel.MAPPER;
  }

  /** Makes docker-java omit the version, which {@link ApiVersionNegotiator} adds. */
  @Override
  public RemoteApiVersion getApiVersion() {
    return RemoteApiVersion.UNKNOWN_VERSION;
  }

  @Override
  public AuthConfigurations getAuthConfigurations() {
    return new AuthConfigurations();
  }

  @Override
  public @Nullable AuthConfig effectiveAuthConfig(String image) {
    return null;
  }

  @Override
  public @Nullable String getRegistryUsername() {
    return null;
  }

  @Override
  public @Nullable String getRegistryPassword() {
    return null;
  }

  @Override
  public @Nullable String getRegistryEmail() {
    return null;
  }

  @Override
  public @Nullable String getRegistryUrl() {
    return null;
  }

  @Override
  @SuppressWarnings("deprecation") // The interface requires this return type.
  public @Nullable SSLConfig getSSLConfig() {
    return null;
  }
}
