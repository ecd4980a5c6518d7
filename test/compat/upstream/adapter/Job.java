package samsa.upstream;

import java.io.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;

/** One test method. It owns the state that upstream keeps per JVM. */
final class Job {
  static final InheritableThreadLocal<Job> CURRENT = new InheritableThreadLocal<>();
  private static final Job NONE = new Job("other");

  final String name;
  final Path folder;
  final PrintStream log;
  final List<Node> nodes = new CopyOnWriteArrayList<>();
  final List<Throwable> failures = new CopyOnWriteArrayList<>();
  final Set<String> notes = new ConcurrentSkipListSet<>();

  /** For each invocation of a cluster test, whether upstream combines brokers and controllers. */
  final List<Boolean> variants = new CopyOnWriteArrayList<>();

  volatile PrintStream out, err;
  volatile Object exit;
  volatile String notApplicable;

  /** Whether a combined node runs as two processes, because the test stops only its broker. */
  volatile boolean splitsRoles, needsSplit;

  /** A controller without a process of its own, and the broker that has taken over its role. */
  volatile Node guest, host;

  /** Whether a single controller may run in the first broker, which saves a process. */
  boolean mayCombine() {
    return !name.matches(
        ".*(Quorum|Controller|ClusterTool|Registration|Elect|Eligible|Bounce|KRaftCluster).*");
  }

  Job(String name) {
    this.name = name;
    try {
      folder = Files.createDirectories(Runner.OUT.resolve("logs").resolve(name));
      for (File old : folder.toFile().listFiles()) old.delete();
      log = new PrintStream(folder.resolve("test.log").toFile());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static Job current() {
    return Objects.requireNonNullElse(CURRENT.get(), NONE);
  }

  /** A replacement for System.out or System.err that writes to the calling thread's job. */
  static PrintStream router(boolean isErr) {
    return new PrintStream(
        new OutputStream() {
          @Override
          public void write(int b) {
            write(new byte[] {(byte) b}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int from, int length) {
            Job job = current();
            PrintStream captured = isErr ? job.err : job.out;
            if (captured != null) captured.write(bytes, from, length);
            job.log.write(bytes, from, length);
          }
        },
        true) {
      @Override
      public void close() {}
    };
  }
}
