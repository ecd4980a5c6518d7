import org.apache.flink.configuration.Configuration;
import org.apache.flink.table.api.TableEnvironment;

/** Runs the Flink SQL statements of its argument on an embedded cluster that listens only on loopback. */
public class RunSql {
  public static void main(String[] args) throws Exception {
    var config = new Configuration();
    for (String key : new String[] {"rest.bind-address", "jobmanager.bind-host", "taskmanager.bind-host"})
      config.setString(key, "127.0.0.1");
    config.setString("parallelism.default", "2");
    var tables = TableEnvironment.create(config);
    for (String statement : args[0].strip().split(";\\s*")) {
      // Only the SQL client implements SET.
      String[] parts = statement.split("'");
      if (statement.startsWith("SET")) tables.getConfig().set(parts[1], parts[3]);
      else tables.executeSql(statement).await();
    }
  }
}
