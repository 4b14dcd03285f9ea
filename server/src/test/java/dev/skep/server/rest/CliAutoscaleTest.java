package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code x-skep.autoscale} in the commands that read and change a service. */
class CliAutoscaleTest {
  private static final String STACK =
      """
      name: shop
      volumes: {data: {name: "data-{{.Task.Slot}}"}}
      services:
        web:
          image: web:1
          deploy: {resources: {limits: {cpus: "1"}}}
          x-skep:
            autoscale: {min: 2, max: 6, cpu: 70%}
      """;

  private final CliFixture cli;

  CliAutoscaleTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void close() {
    cli.close();
  }

  @Test
  void settingsAndCountSurviveUpdatesAndAppearInDiffDescribeAndExport() throws IOException {
    cli.write("stack.yml", STACK);
    assertThat(cli.skep("diff", "-f", "stack.yml").out())
        .containsPattern("x-skep.autoscale.cpu.*70")
        .doesNotContain("requests_per_second");
    cli.runOk("apply", "-f", "stack.yml");

    cli.runOk("service", "scale", "--detach", "shop_web=5");
    cli.runOk("service", "update", "--detach", "--env-add", "A=b", "shop_web");

    assertThat(cli.skep("diff", "-f", "stack.yml").out())
        .contains("environment.A")
        .doesNotContain("autoscale", "replicas");
    assertThat(cli.runOk("describe", "service", "shop_web")).contains("2 to 6 replicas");
    assertThat(cli.skep("service", "update", "--replicas", "7", "shop_web").err())
        .contains("autoscaled between 2 and 6");
    assertThat(cli.runOk("get", "stack", "shop", "-o", "yaml")).contains("autoscale");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          min: 2        | min: 7                            | 8 | must not be greater than 'max' (6)
          min: 2        | min: 0                            | 8 | must be at least 1
          , cpu: 70%    | ''                                | 8 | needs a target
          70%           | 0.7                               | 8 | whole percentage
          70%           | 100%                              | 8 | would never scale up
          70%           | 91%                               | 8 | would never scale up
          cpus: "1"     | memory: 1g                        | 8 | deploy.resources.reservations.cpus
          cpu: 70%      | requests_per_second: 5            | 8 | add one to x-skep.routes
          min: 2        | scale_up_window: 2h               | 8 | between 0s and 1h
          {resources:   | {mode: global, resources:         | 8 | only to replicated services
          image: web:1  | image: web:1\\n    volumes: [data:/d] | 9 | their own copies
          x-skep:       | x-skep:\\n      singleton: true     | 9 | remove 'autoscale' or 'singleton'
          """)
  void invalidSettingsAreRejectedWithTheirLine(String from, String to, int line, String message)
      throws IOException {
    cli.write("stack.yml", STACK.replace(from, to.replace("\\n", "\n")));

    CliFixture.CliResult result = cli.skep("validate", "-f", "stack.yml");

    assertThat(result.code()).isNotZero();
    assertThat(result.out() + result.err()).contains("stack.yml:" + line + ":", message);
  }
}
