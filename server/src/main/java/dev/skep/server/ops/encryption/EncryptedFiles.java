package dev.skep.server.ops.encryption;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.Bytes;
import dev.skep.api.value.EncryptedFormat;
import java.util.List;

/** Decrypts a file in any supported format. The manifest reader bounds the size of the file. */
final class EncryptedFiles {
  private EncryptedFiles() {}

  /**
   * Returns the plain text, which is never empty.
   *
   * @throws DecryptionException if the file cannot be decrypted and authenticated with the keys
   */
  static Bytes decrypt(EncryptedFormat format, Bytes file, List<AgeKey> keys) {
    String text = new String(file.toArray(), UTF_8);
    byte[] plain =
        switch (format) {
          case AGE -> AgeFile.decrypt(file.toArray(), keys);
          case ARMORED_AGE -> AgeFile.decrypt(AgeFile.removeArmor(text), keys);
          case SOPS_YAML -> SopsYaml.decrypt(text, keys);
          case SOPS_JSON -> SopsJson.decrypt(text, keys);
          case SOPS_DOTENV -> SopsDotenv.decrypt(text, keys);
          case SOPS_INI ->
              throw new DecryptionException(
                  "the INI format of SOPS is not supported; encrypt the file with 'sops encrypt --input-type binary --output-type binary'");
        };
    if (plain.length == 0) {
      throw new DecryptionException(
          "its plain text is empty; encrypt a file that has at least one byte");
    }
    return Bytes.of(plain);
  }
}
