package dev.skep.cli.command.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.platform.ClientPlatform;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryFlag;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.AclFileAttributeView;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests private files and contexts on a file system with Windows paths and ACLs. */
class WindowsFilesTest {
  private final FileSystem files =
      Jimfs.newFileSystem(
          Configuration.windows().toBuilder().setAttributeViews("basic", "owner", "acl").build());
  private final Path home = files.getPath("C:\\Users\\Ann Lee");
  private final Path file = home.resolve(".config\\skep\\contexts\\prod.json");
  private final ContextStore store =
      new ContextStore(
          ClientPlatform.WINDOWS.normalize(Map.of("UserProfile", home.toString())), files);

  WindowsFilesTest() {
    store.create(
        new ContextStore.Context(
            "prod", DaemonHost.parseList("ssh://a"), Optional.empty(), Map.of()));
  }

  @Test
  void storesContextsInUserProfileWithPrivateAcl() throws IOException {
    store.use("default");
    store.use("prod");
    assertThat(store.get(store.current()).urls()).isEqualTo("ssh://a");
    assertThat(acl(file).getAcl())
        .extracting(entry -> entry.principal().getName())
        .containsExactly(System.getProperty("user.name"));
    assertThat(acl(file.resolveSibling("")).getAcl().getFirst().flags())
        .contains(AclEntryFlag.FILE_INHERIT);
  }

  @Test
  void rejectsContextThatOtherUsersCanRead() throws IOException {
    grant(home, "Users", AclEntryPermission.READ_DATA);
    grant(file, "Users", AclEntryPermission.READ_DATA);
    assertThatThrownBy(() -> store.get("prod"))
        .hasMessageContainingAll("other users can access", "skep context rm prod");
  }

  @Test
  void acceptsAdministratorsOfUserProfile() throws IOException {
    grant(home, "SYSTEM", AclEntryPermission.WRITE_ACL);
    grant(file, "SYSTEM", AclEntryPermission.READ_DATA);
    assertThat(store.get("prod").name()).isEqualTo("prod");
  }

  private void grant(Path path, String account, AclEntryPermission permission) throws IOException {
    UserPrincipal principal = files.getUserPrincipalLookupService().lookupPrincipalByName(account);
    acl(path)
        .setAcl(
            List.of(
                AclEntry.newBuilder()
                    .setType(AclEntryType.ALLOW)
                    .setPrincipal(principal)
                    .setPermissions(permission)
                    .build()));
  }

  private static AclFileAttributeView acl(Path path) {
    return Files.getFileAttributeView(path, AclFileAttributeView.class);
  }
}
