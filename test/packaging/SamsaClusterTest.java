import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import org.junit.jupiter.api.Test;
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
