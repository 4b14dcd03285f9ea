package dev.skep.net.nftables;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;

/** A shell script that replaces the {@code nft} program in a directory. */
public record NftStandIn(Path directory) {
  /** A script that ends with a signal, like a crash, but leaves no core dump. */
  public static final String CRASH = "kill -KILL $$";

  /** Creates or atomically replaces the script. */
  public void install(String script) throws IOException {
    Path next = Files.createDirectories(directory).resolve("nft.next");
    Files.writeString(next, "#!/bin/sh\n" + script + "\n");
    Files.setPosixFilePermissions(next, PosixFilePermissions.fromString("rwx------"));
    Files.move(next, directory.resolve("nft"), StandardCopyOption.ATOMIC_MOVE);
  }
}
