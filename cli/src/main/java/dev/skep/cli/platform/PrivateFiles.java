package dev.skep.cli.platform;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryFlag;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.AclFileAttributeView;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Creates files and directories that only the current user can access. It uses POSIX permissions
 * where they exist, and an access control list (ACL) on Windows.
 */
public final class PrivateFiles {
  private PrivateFiles() {}

  private interface Creator {
    Path create(FileAttribute<?>... access) throws IOException;
  }

  private record InitialAcl(String name, List<AclEntry> value)
      implements FileAttribute<List<AclEntry>> {}

  /** Creates an empty file, which must not exist. */
  public static void createFile(Path file) throws IOException {
    create(file, false, access -> Files.createFile(file, access));
  }

  /** Creates an empty file with a unique name. */
  public static Path createTempFile(Path parent, String prefix, String suffix) throws IOException {
    return create(parent, false, access -> Files.createTempFile(parent, prefix, suffix, access));
  }

  /** Creates or replaces a file atomically, and creates its missing parents. */
  public static void replace(Path file, String content) throws IOException {
    Path directory = file.resolveSibling("");
    createDirectories(directory);
    Path temporary = createTempFile(directory, ".", ".tmp");
    try {
      Files.writeString(temporary, content);
      Files.move(
          temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  /** Creates a directory with a unique name in the system's temporary directory. */
  public static Path createTempDirectory(String prefix) throws IOException {
    Path parent = Path.of(System.getProperty("java.io.tmpdir"));
    return create(parent, true, access -> Files.createTempDirectory(parent, prefix, access));
  }

  /** Creates a directory and its missing parents. Existing directories are not changed. */
  public static void createDirectories(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      create(directory, true, access -> Files.createDirectories(directory, access));
    }
  }

  /**
   * Returns whether other users are denied access to a file.
   *
   * @param home the user's home directory. An ACL can include the accounts that administer it, such
   *     as SYSTEM. Their names depend on the language of Windows.
   */
  public static boolean isPrivate(Path file, Optional<Path> home) throws IOException {
    if (isPosix(file)) {
      return PosixFilePermissions.fromString("rwx------")
          .containsAll(Files.getPosixFilePermissions(file));
    }
    Set<UserPrincipal> trusted = new HashSet<>(Set.of(currentUser(file)));
    if (home.isPresent()) {
      grants(home.get())
          .filter(entry -> entry.permissions().contains(AclEntryPermission.WRITE_ACL))
          .forEach(entry -> trusted.add(entry.principal()));
    }
    return grants(file).allMatch(entry -> trusted.contains(entry.principal()));
  }

  /**
   * Returns whether the current user owns a file. It compares the owner with that of a new file,
   * because a user in a container often has no name.
   *
   * @param directory a directory in which the user can create a file
   */
  public static boolean isOwned(Path file, Path directory) throws IOException {
    Path probe = Files.createTempFile(directory, ".", ".tmp");
    try {
      return Files.getOwner(file, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(probe));
    } finally {
      Files.deleteIfExists(probe);
    }
  }

  /** Returns whether the file system of a path has POSIX permissions. */
  public static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }

  private static Path create(Path location, boolean directory, Creator creator) throws IOException {
    if (isPosix(location)) {
      return creator.create(
          PosixFilePermissions.asFileAttribute(
              PosixFilePermissions.fromString(directory ? "rwx------" : "rw-------")));
    }
    AclEntry.Builder entry =
        AclEntry.newBuilder()
            .setType(AclEntryType.ALLOW)
            .setPrincipal(currentUser(location))
            .setPermissions(AclEntryPermission.values());
    if (directory) {
      entry.setFlags(AclEntryFlag.FILE_INHERIT, AclEntryFlag.DIRECTORY_INHERIT);
    }
    List<AclEntry> acl = List.of(entry.build());
    Path created;
    try {
      created = creator.create(new InitialAcl("acl:acl", acl));
    } catch (UnsupportedOperationException e) {
      created = creator.create(); // Support for an initial ACL is optional.
    }
    // Windows can add the parent's inheritable entries to the initial ACL.
    Files.setAttribute(created, "acl:acl", acl);
    return created;
  }

  private static Stream<AclEntry> grants(Path path) throws IOException {
    return Files.getFileAttributeView(path, AclFileAttributeView.class).getAcl().stream()
        .filter(entry -> entry.type() == AclEntryType.ALLOW);
  }

  /** Looks up the user, because a group owns the files that an elevated process creates. */
  private static UserPrincipal currentUser(Path path) throws IOException {
    var accounts = path.getFileSystem().getUserPrincipalLookupService();
    String name = System.getProperty("user.name");
    String domain = System.getenv("USERDOMAIN");
    try {
      // An unqualified name can also match the computer or an account of another domain.
      return accounts.lookupPrincipalByName(domain == null ? name : domain + "\\" + name);
    } catch (IOException e) {
      return accounts.lookupPrincipalByName(name); // USERDOMAIN can be a workgroup.
    }
  }
}
