import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.PrintStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtensionContext;
import samsa.SamsaCluster;

/** Tests the parts of the JUnit fixture that the examples in the documentation do not use. */
class SamsaClusterTest {
  @Test
  void lastsUntilItsClassEnds() {
    var cluster = new SamsaCluster();
    cluster.beforeAll(null);
    cluster.beforeEach(null);
    var directory = new File(cluster.variable("SAMSA_DIR"));
    cluster.afterEach(null);
    assertTrue(directory.exists());
    cluster.afterAll(null);
    assertFalse(directory.exists());
  }

  @Test
  void anInterruptEndsACommandThatAFaultHasBlocked() throws Exception {
    try (var cluster = new SamsaCluster()) {
      cluster.clientFault("silence");
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS).execute(Thread.currentThread()::interrupt);
      var error = assertThrows(IllegalStateException.class, () -> cluster.run("topic", "list", "--timeout", "600"));
      assertTrue(Thread.interrupted() && error.getCause() instanceof InterruptedException);
      cluster.heal();
      cluster.run("topic", "list");
    }
  }

  @Test
  void aFailedTestKeepsTheLogs() throws Exception {
    var failed = (ExtensionContext) Proxy.newProxyInstance(
        getClass().getClassLoader(), new Class<?>[] {ExtensionContext.class}, (proxy, method, arguments) -> Optional.of(new AssertionError()));
    var cluster = new SamsaCluster();
    cluster.beforeEach(failed);
    cluster.bootstrapServers();
    var printed = new ByteArrayOutputStream();
    var original = System.err;
    System.setErr(new PrintStream(printed, true));
    try {
      cluster.afterEach(failed);
    } finally {
      System.setErr(original);
    }
    var folder = Path.of(printed.toString().split("are kept in ")[1].strip());
    Files.delete(folder.resolve("node-1.log"));
    Files.delete(folder);
  }

  /** The cluster is not closed, and executable.long.test.ts checks that it ends with the JVM. */
  @Test
  void resetsAndReportsErrors() {
    var cluster = new SamsaCluster();
    cluster.run("topic", "create", "t");
    var error = assertThrows(IllegalStateException.class, () -> cluster.run("topic", "create", "t"));
    assertTrue(error.getMessage().contains("already exists"));
    cluster.reset();
    cluster.run("topic", "create", "t");
    error = assertThrows(IllegalStateException.class, new SamsaCluster("--nodes", "many")::bootstrapServers);
    assertTrue(error.getMessage().contains("--nodes"));
  }
}
