package dev.skep.controllers.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.wire.docker.ServiceCodec;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HealthCheckHostsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      quoteCharacter = '`',
      textBlock =
          """
          curl -f http://api/healthz                    ~ api
          wget -qO- HTTP://Shop_Api:8080                ~ shop_api
          node -e "fetch('http://db:3000/x')"           ~ db
          curl -f api.shop_default:80                   ~ api
          check api/healthz                             ~ api
          wget -q --spider api || exit 1                ~ api
          nc -z db 5432                                 ~ db
          pg_isready -U api -h db                       ~ db
          mysqladmin ping -hdb -u api                   ~ db
          mongosh --host=db api                         ~ db
          psql postgres://api:secret@db/api             ~ db
          bash -c '</dev/tcp/api/80'                    ~ api
          curl $URL                                     ~ api
          curl http://${NAME:-db}:$PORT                 ~ db
          curl http://localhost/api                     ~ ``
          curl http://api.example.com http://api-v2     ~ ``
          curl http://tasks.api                         ~ ``
          pg_isready -U db -d api                       ~ ``
          mysqladmin ping -h localhost -u db            ~ ``
          api members                                   ~ ``
          /api/check.sh                                 ~ ``
          """)
  void findsOwnNamesOnlyWhereACommandExpectsAHost(String command, String expected) {
    ContainerSpec container =
        ContainerSpec.of("app:1")
            .env(List.of("URL=http://api/"))
            .healthCheck(
                new ContainerSpec.HealthCheck(
                    List.of("CMD-SHELL", command), null, null, null, null, 0))
            .build();
    ServiceSpec spec =
        ServiceCodec.DEFAULTS
            .withName("shop_api")
            .withTask(
                ServiceCodec.DEFAULTS
                    .task()
                    .withContainer(container)
                    .withNetworks(
                        List.of(
                            new TaskSpec.NetworkAttachment(
                                "shop_default", List.of("api", "db"), null))));

    assertThat(String.join(" ", HealthCheckHosts.ownNames(spec))).isEqualTo(expected);
  }
}
