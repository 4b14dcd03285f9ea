package dev.skep.cli.command.base;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.Annotation;
import java.lang.classfile.AnnotationValue;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.attribute.RuntimeVisibleAnnotationsAttribute;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipFile;
import org.jspecify.annotations.Nullable;

/** Reads annotations from class files, which, unlike reflection, generates no proxy classes. */
final class ClassFileAnnotations {
  private static final ClassValue<ClassModel> CLASS_FILES =
      new ClassValue<>() {
        @Override
        protected ClassModel computeValue(Class<?> type) {
          try {
            return ClassFile.of().parse(read(type));
          } catch (IOException | URISyntaxException e) {
            throw new IllegalStateException("cannot read the class file of " + type.getName(), e);
          }
        }
      };

  /** The opened JARs. Like those of a class loader, they stay open until the process exits. */
  private static final Map<Path, ZipFile> JARS = new HashMap<>();

  private ClassFileAnnotations() {}

  /** Reads a class file. The class loader would first resolve the whole classpath. */
  private static synchronized byte[] read(Class<?> type) throws IOException, URISyntaxException {
    String name = type.getName().replace('.', '/') + ".class";
    @Nullable URL location = type.getProtectionDomain().getCodeSource().getLocation();
    if (location == null) {
      // A class from the AOT cache has no location if the distribution has been moved.
      try (InputStream in = type.getModule().getResourceAsStream(name)) {
        return in.readAllBytes();
      }
    }
    Path source = Path.of(location.toURI());
    ZipFile jar = JARS.get(source);
    if (jar == null) {
      if (Files.isDirectory(source)) {
        return Files.readAllBytes(source.resolve(name));
      }
      jar = new ZipFile(source.toFile());
      JARS.put(source, jar);
    }
    try (InputStream in = jar.getInputStream(jar.getEntry(name))) {
      return in.readAllBytes();
    }
  }

  static ClassModel classFile(Class<?> type) {
    return CLASS_FILES.get(type);
  }

  /**
   * Returns the annotations of a class or field. They contain only the attributes in the source.
   */
  static List<Annotation> of(AttributedElement element) {
    return element
        .findAttribute(Attributes.runtimeVisibleAnnotations())
        .map(RuntimeVisibleAnnotationsAttribute::annotations)
        .orElse(List.of());
  }

  static boolean bool(AnnotationValue value) {
    return ((AnnotationValue.OfBoolean) value).booleanValue();
  }

  static String string(AnnotationValue value) {
    return ((AnnotationValue.OfString) value).stringValue();
  }

  static List<AnnotationValue> elements(AnnotationValue array) {
    return ((AnnotationValue.OfArray) array).values();
  }

  static String[] strings(AnnotationValue array) {
    return elements(array).stream().map(ClassFileAnnotations::string).toArray(String[]::new);
  }

  static Class<?> type(AnnotationValue value) throws ClassNotFoundException {
    String descriptor = ((AnnotationValue.OfClass) value).className().stringValue();
    return Class.forName(descriptor.substring(1, descriptor.length() - 1).replace('/', '.'));
  }
}
