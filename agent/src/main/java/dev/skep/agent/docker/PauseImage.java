package dev.skep.agent.docker;

import dev.skep.agent.runtime.RuntimeFailure;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/**
 * Generates the file system of an image whose only program sleeps until it is killed. The image
 * needs no registry, and the program needs no libraries.
 */
final class PauseImage {
  static final String NAME = "skep-pause";
  static final String PROGRAM = "/pause";

  /** {@code loop: mov eax, 34 (pause); syscall; jmp loop} */
  private static final String AMD64_CODE = "b822000000" + "0f05" + "ebf7";

  /** {@code loop: mov x0, #0; ...; mov x3, #0; mov x8, #73 (ppoll); svc #0; b loop} */
  private static final String ARM64_CODE =
      "000080d2" + "010080d2" + "020080d2" + "030080d2" + "280980d2" + "010000d4" + "faffff17";

  // The values and the layout are those of elf(5).
  private static final String IDENT_64_BIT_LITTLE_ENDIAN = "7f454c46020101000000000000000000";
  private static final short ET_EXEC = 2;
  private static final short EM_X86_64 = 62;
  private static final short EM_AARCH64 = 183;
  private static final int PT_LOAD = 1;
  private static final int PT_GNU_STACK = 0x6474e551;
  private static final int READ_EXECUTE = 5;
  private static final int READ_WRITE = 6;
  private static final short HEADER_SIZE = 64;
  private static final short SEGMENT_HEADER_SIZE = 56;
  private static final short SEGMENTS = 2;
  private static final long ADDRESS = 0x400000;
  private static final long MAX_PAGE_SIZE = 0x10000;

  private PauseImage() {}

  /**
   * Returns the tar archive to import.
   *
   * @param architecture the engine's architecture, as in its {@code /version} response
   */
  static byte[] archive(String architecture) throws RuntimeFailure.Rejected {
    byte[] program = program(architecture);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (TarArchiveOutputStream tar = new TarArchiveOutputStream(bytes)) {
      TarArchiveEntry entry = new TarArchiveEntry(PROGRAM);
      entry.setMode(0100555);
      entry.setModTime(0);
      entry.setSize(program.length);
      tar.putArchiveEntry(entry);
      tar.write(program);
      tar.closeArchiveEntry();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  /** Returns the static executable for an architecture. */
  static byte[] program(String architecture) throws RuntimeFailure.Rejected {
    return switch (architecture) {
      case "amd64" -> executable(EM_X86_64, AMD64_CODE);
      case "arm64" -> executable(EM_AARCH64, ARM64_CODE);
      default ->
          throw new RuntimeFailure.Rejected(
              "architecture " + architecture + " is not supported; use amd64 or arm64");
    };
  }

  private static byte[] executable(short machine, String hexCode) {
    byte[] code = HexFormat.of().parseHex(hexCode);
    int codeOffset = HEADER_SIZE + SEGMENTS * SEGMENT_HEADER_SIZE;
    ByteBuffer file = ByteBuffer.allocate(codeOffset + code.length).order(ByteOrder.LITTLE_ENDIAN);
    file.put(HexFormat.of().parseHex(IDENT_64_BIT_LITTLE_ENDIAN))
        .putShort(ET_EXEC)
        .putShort(machine)
        .putInt(1) // e_version
        .putLong(ADDRESS + codeOffset) // e_entry
        .putLong(HEADER_SIZE) // e_phoff
        .putLong(0) // e_shoff
        .putInt(0) // e_flags
        .putShort(HEADER_SIZE)
        .putShort(SEGMENT_HEADER_SIZE)
        .putShort(SEGMENTS)
        .position(HEADER_SIZE);
    putSegment(file, PT_LOAD, READ_EXECUTE, ADDRESS, file.capacity());
    // Without this segment, the stack would be executable.
    putSegment(file, PT_GNU_STACK, READ_WRITE, 0, 0);
    return file.put(code).array();
  }

  /** Appends the header of a segment that starts at the beginning of the file. */
  private static void putSegment(ByteBuffer file, int type, int flags, long address, long size) {
    file.putInt(type).putInt(flags).putLong(0).putLong(address).putLong(address);
    file.putLong(size).putLong(size).putLong(MAX_PAGE_SIZE);
  }
}
