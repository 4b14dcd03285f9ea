package dev.skep.cli.command.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CheckoutsTest {
  @TempDir private Path directory;

  private void write(String file, String text) throws IOException {
    Files.createDirectories(directory.resolve(file).resolveSibling(""));
    Files.writeString(directory.resolve(file), text);
  }

  private String locationIn(String top) throws IOException {
    write(top + "/deploy/compose.yml", "");
    return Checkouts.locationOf(directory.resolve(top + "/deploy/compose.yml"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "git@example.com:acme/shop.git",
        "ssh://git@example.com:2222/acme/shop.git",
        "https://ci:to/k@en@Example.com/acme/shop/",
        "https://example.com/acme/shop.git?token=secret"
      })
  void addressesOfOneRepositoryHaveOneLocationWithoutCredentials(String url) throws IOException {
    write(
        "shop/.git/config",
        "[remote \"fork\"]\nurl = other:x\n[remote \"origin\"]\n\turl = " + url);

    assertThat(locationIn("shop")).isEqualTo("example.com/acme/shop.git/deploy/compose.yml");
  }

  @Test
  void worktreesAndLocalClonesHaveTheLocationOfTheirRepository() throws IOException {
    write("shop/.git/config", "[core]\n");
    write("shop/.git/worktrees/fix/commondir", "../..\n");
    write("fix/.git", "gitdir: ../shop/.git/worktrees/fix\n");
    write("clone/.git/config", "[remote \"origin\"]\nurl = ../shop\n");

    assertThat(locationIn("shop"))
        .endsWith("/shop/deploy/compose.yml")
        .isEqualTo(locationIn("fix"))
        .isEqualTo(locationIn("clone"));
  }

  @Test
  void damagedRepositoryLeavesThePath() throws IOException {
    write("shop/.git", "gitdir: missing");

    assertThat(locationIn("shop")).endsWith("/shop/deploy/compose.yml");
  }
}
