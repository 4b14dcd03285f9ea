import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarFile;
import java.util.jar.Manifest;

/**
 * Patches the JARs in a directory so that the JVM can cache their classes and does not load
 * hundreds of unused ones. Takes the directory as its only argument.
 *
 * <ul>
 *   <li>Removes signatures. The JVM does not cache classes from signed JARs, and it keeps the
 *       digest of every entry on the heap. Nothing checks the signers of JARs on the classpath.
 *   <li>Hides the Bouncy Castle security provider from Netty, which would instantiate it and load
 *       900 more classes. Only Git sources need the provider, for Ed25519 keys.
 *   <li>Removes the service registrations of security providers. The JDK instantiates them all when
 *       it searches for a built-in provider that the minimal runtime omits.
 *   <li>Adds stack maps to picocli's classes. They are compiled for Java 5 and have no stack maps,
 *       which prevents the JVM from caching them.
 *   <li>Removes Conscrypt's native libraries, so that it loads the copy in the runtime's directory.
 * </ul>
 */
final class Cacheable {
  private static final String PROVIDER = "org.bouncycastle.jce.provider.BouncyCastleProvider";

  public static void main(String[] arguments) throws IOException {
    for (Path jar : list(Path.of(arguments[0]), "*.jar")) {
      try (FileSystem content = FileSystems.newFileSystem(jar)) {
        unsign(content);
        Files.deleteIfExists(content.getPath("META-INF/services/java.security.Provider"));
        hideProvider(list(content.getPath("io/netty/handler/ssl/util"), "BouncyCastleUtil*.class"));
        addStackMaps(jar, list(content.getPath("picocli"), "*.class"));
        for (Path library : list(content.getPath("META-INF/native"), "*conscrypt*")) {
          Files.delete(library);
        }
      }
    }
  }

  private static void unsign(FileSystem content) throws IOException {
    List<Path> signatures = list(content.getPath("META-INF"), "*.{SF,RSA,DSA,EC}");
    if (signatures.isEmpty()) {
      return;
    }
    for (Path signature : signatures) {
      Files.delete(signature);
    }
    Path file = content.getPath(JarFile.MANIFEST_NAME);
    Manifest manifest;
    try (InputStream in = Files.newInputStream(file)) {
      manifest = new Manifest(in);
    }
    manifest.getEntries().clear();
    try (OutputStream out = Files.newOutputStream(file)) {
      manifest.write(out);
    }
  }

  /** Changes the name under which classes look up the provider, so that the lookup fails. */
  private static void hideProvider(List<Path> classes) throws IOException {
    // The name keeps its length, so the constant pool stays valid.
    String missing = PROVIDER.replace("BouncyCastle", "NotInstalled");
    for (Path file : classes) {
      String bytes = Files.readString(file, StandardCharsets.ISO_8859_1);
      Files.writeString(file, bytes.replace(PROVIDER, missing), StandardCharsets.ISO_8859_1);
    }
  }

  /** Upgrades older classes to the Java 6 format with stack maps. The bytecode is unchanged. */
  private static void addStackMaps(Path jar, List<Path> classes) throws IOException {
    ClassTransform version =
        (out, part) ->
            out.with(
                part instanceof ClassFileVersion
                    ? ClassFileVersion.of(ClassFile.JAVA_6_VERSION, 0)
                    : part);
    ClassTransform code = ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL);
    try (URLClassLoader types = new URLClassLoader(new URL[] {jar.toUri().toURL()})) {
      ClassFile files =
          ClassFile.of(
              ClassFile.StackMapsOption.GENERATE_STACK_MAPS,
              ClassFile.ClassHierarchyResolverOption.of(
                  ClassHierarchyResolver.ofResourceParsing(types).cached()));
      for (Path file : classes) {
        ClassModel old = files.parse(file);
        if (old.majorVersion() < ClassFile.JAVA_6_VERSION) {
          Files.write(file, files.transformClass(old, version.andThen(code)));
        }
      }
    }
  }

  /** Returns the entries that match the glob, or an empty list if the directory does not exist. */
  private static List<Path> list(Path directory, String glob) throws IOException {
    List<Path> found = new ArrayList<>();
    if (Files.exists(directory)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, glob)) {
        files.forEach(found::add);
      }
    }
    return found;
  }
}
