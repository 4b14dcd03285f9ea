package dev.skep.server.leader.volume;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;

/** Scripts that change and describe the files of a volume, and the methods that run them. */
final class FileScripts {
  /** Prints everything about the files below the working directory that a copy must keep. */
  static final String DESCRIBE =
      """
      import hashlib, os, stat
      first = {}
      def visit(path):
          s = os.lstat(path)
          content = (hashlib.sha256(open(path, 'rb').read()).hexdigest() if stat.S_ISREG(s.st_mode)
                     else os.readlink(path) if stat.S_ISLNK(s.st_mode) else s.st_rdev)
          names = sorted(n for n in os.listxattr(path, follow_symlinks=False) if 'SGI_ACL' not in n)
          print(path, oct(s.st_mode), s.st_uid, s.st_gid, s.st_mtime_ns, content,
                first.setdefault(s.st_ino, path),
                [(name, os.getxattr(path, name, follow_symlinks=False)) for name in names])
          if stat.S_ISDIR(s.st_mode):
              for name in sorted(os.listdir(path)): visit(path + b'/' + name)
      visit(b'.')
      """;

  /** Makes random changes below the working directory. The placeholder is the seed. */
  static final String MUTATE =
      """
      import os, random, shutil, struct
      r = random.Random(%d)
      def paths(): return ['.'] + sorted(os.path.join(d, n) for d, a, b in os.walk('.') for n in a + b)
      def pick(test): return r.choice([p for p in paths() if not os.path.islink(p) and test(p)])
      def old(): return r.choice(paths()[1:])
      def real(): return pick(lambda p: True)
      def new(): return os.path.join(pick(os.path.isdir), r.choice(['a', 'b', 'a-', 'a b', '*', '#']))
      def data(): return b''.join(r.choice([r.randbytes, bytes])(r.choice([0, 1, 700, 4096, 70000]))
                                  for _ in range(3))
      def create():
          with open(new(), 'xb') as f: f.write(data())
      def write():
          with open(pick(os.path.isfile), 'r+b') as f: f.seek(r.randrange(90000)); f.write(data())
      def shift():
          with open(pick(os.path.isfile), 'r+b') as f: rest = f.read()[700:]; f.seek(0); f.write(rest)
      def split(): p = pick(os.path.isfile); shutil.copy2(p, 'tmp'); os.rename('tmp', p)
      def acl():
          entries = [(1, 6, -1), (2, 6, r.randrange(9)), (4, 0, -1), (16, 6, -1), (32, 0, -1)]
          os.setxattr(real(), 'system.posix_acl_' + r.choice(['access', 'default']),
                      struct.pack('<I', 2) + b''.join(struct.pack('<HHi', *e) for e in entries))
      def unset(): p = pick(os.listxattr); os.removexattr(p, r.choice(os.listxattr(p)))
      changes = [create, create, write, write, shift, split, acl, acl, unset, unset,
          lambda: os.mkdir(new()), lambda: os.mkfifo(new()), lambda: os.symlink(r.choice('ab'), new()),
          lambda: os.link(old(), new(), follow_symlinks=False), lambda: os.rename(old(), new()),
          lambda: os.unlink(old()), lambda: os.rmdir(old()), lambda: os.utime(real(), (1, 1)),
          lambda: os.truncate(pick(os.path.isfile), r.choice([0, 5000, 200000])),
          lambda: os.chmod(real(), r.randrange(0o10000)), lambda: os.lchown(old(), r.randrange(3), 0),
          lambda: os.setxattr(r.choice(paths()), r.choice(['user.a', 'trusted.b']),
                              r.randbytes(r.choice([0, 1, 99])), follow_symlinks=False)]
      for _ in range(80):
          try: r.choice(changes)()
          except (OSError, IndexError): pass
      """;

  private FileScripts() {}

  static String python(Path directory, String script) throws Exception {
    return run(directory, "/usr/bin/python3", "-c", script);
  }

  static String shell(Path directory, String script) throws Exception {
    return run(directory, "sh", "-ec", script);
  }

  private static String run(Path directory, String... command) throws Exception {
    Process process =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
