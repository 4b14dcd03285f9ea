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
 * Changes in a folder's jars what keeps classes out of the JVM's cache, or brings in hundreds that
 * nobody needs. The argument is the folder.
 *
 * <ul>
 *   <li>Signatures go: the JVM caches no class of a signed jar, and keeps the manifest's digest of
 *       every file on its heap. Nobody checks them on a class path.
 *   <li>BouncyCastle's providers of algorithms go: Netty makes them as soon as it sees the classes,
 *       900 others with them, for kinds of keys that skep does not use. Certificates are made
 *       without them.
 *   <li>picocli's classes get stack maps: those for Java 5 have none, and are not cached.
 * </ul>
 */
final class Cacheable {
  private static final List<String> PROVIDERS =
      List.of(
          "org/bouncycastle/jce/provider/BouncyCastleProvider.class",
          "org/bouncycastle/pqc/jcajce/provider/BouncyCastlePQCProvider.class");

  public static void main(String[] arguments) throws IOException {
    for (Path jar : list(Path.of(arguments[0]), "*.jar")) {
      try (FileSystem content = FileSystems.newFileSystem(jar)) {
        unsign(content);
        for (String provider : PROVIDERS) {
          Files.deleteIfExists(content.getPath(provider));
        }
        addStackMaps(jar, list(content.getPath("picocli"), "*.class"));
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

  /** The instructions stay as they are. */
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

  /** None if there is no such folder. */
  private static List<Path> list(Path folder, String glob) throws IOException {
    List<Path> found = new ArrayList<>();
    if (Files.exists(folder)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, glob)) {
        files.forEach(found::add);
      }
    }
    return found;
  }
}
