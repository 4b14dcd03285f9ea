package dev.skep.testbed.image;

import java.nio.charset.StandardCharsets;
import java.util.List;

/** Builds the base layer of all images as a tar archive. */
final class RootFileSystem {
  private static final List<String> SCRIPTS = List.of("web", "serve", "pause", "exit");
  private static final List<String> WEB_PAGES = List.of("slow", "cat", "env");

  private RootFileSystem() {}

  /**
   * Returns the base layer.
   *
   * @param busybox a statically linked BusyBox binary
   * @param applets the command names to link to BusyBox
   */
  static byte[] of(byte[] busybox, List<String> applets) {
    Tar tar = new Tar();
    for (String name :
        List.of("bin", "dev", "etc", "proc", "root", "run", "sys", "var", "www", "www/cgi-bin")) {
      tar.directory(name, 0755);
    }
    tar.directory("tmp", 01777);
    tar.file(
        "etc/passwd",
        0644,
        ascii("root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/sh\n"));
    tar.file("etc/group", 0644, ascii("root:x:0:\nnogroup:x:65534:\n"));
    tar.file("bin/busybox", 0755, busybox);
    applets.stream()
        .filter(name -> !name.equals("busybox"))
        .sorted()
        .forEach(name -> tar.symbolicLink("bin/" + name, "busybox"));
    SCRIPTS.forEach(name -> tar.file("bin/skep-" + name, 0755, ImageFiles.read("bin/" + name)));
    WEB_PAGES.forEach(
        name -> tar.file("www/cgi-bin/" + name, 0755, ImageFiles.read("bin/" + name)));
    tar.file("www/healthz", 0644, ascii("ok\n"));
    return tar.toBytes();
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
