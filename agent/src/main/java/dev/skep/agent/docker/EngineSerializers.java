package dev.skep.agent.docker;

import com.github.dockerjava.api.command.CreateContainerResponse;
import com.github.dockerjava.api.command.ExecCreateCmdResponse;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.command.InspectExecResponse;
import com.github.dockerjava.api.model.Event;
import com.github.dockerjava.api.model.HealthCheck;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Version;
import com.github.dockerjava.core.command.ExecCreateCmdImpl;
import com.github.dockerjava.core.command.ExecStartCmdImpl;
import java.util.List;

/** Creates the JSON serializers that a task's start needs, so that the first task does not wait. */
public final class EngineSerializers {
  private static final List<Class<?>> REQUESTS =
      List.of(
          EngineModel.CreateContainer.class,
          HostConfig.class,
          HealthCheck.class,
          ExecCreateCmdImpl.class,
          ExecStartCmdImpl.class);

  private static final List<Class<?>> RESPONSES =
      List.of(
          Version.class,
          CreateContainerResponse.class,
          InspectContainerResponse.class,
          Event.class,
          ExecCreateCmdResponse.class,
          InspectExecResponse.class);

  private EngineSerializers() {}

  /** Adds the serializers to the cache that all engine clients share. It sends no request. */
  public static void prepare() {
    REQUESTS.forEach(EngineModel.MAPPER::writerFor);
    RESPONSES.forEach(EngineModel.MAPPER::readerFor);
  }
}
