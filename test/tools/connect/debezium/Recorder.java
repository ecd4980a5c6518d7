import com.fasterxml.jackson.databind.*;
import io.debezium.embedded.Connect;
import io.debezium.engine.DebeziumEngine;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.sql.*;
import java.util.*;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.*;

/** Runs Debezium's embedded engine with each config, and writes its records. record.bench.ts starts this program. */
public class Recorder {
  static final ObjectMapper json = new ObjectMapper();

  public static void main(String[] args) throws Exception {
    JsonNode plan = json.readTree(Path.of(args[0]).toFile());
    Statement sql = DriverManager.getConnection(plan.get("url").asText()).createStatement();
    List<String> lines = new ArrayList<>();
    for (JsonNode entry : plan.get("configs")) {
      Properties config = json.convertValue(entry, Properties.class);
      sql.execute("drop schema public cascade; create schema public; drop publication if exists dbz_publication");
      for (JsonNode statement : plan.get("setup")) sql.execute(statement.asText());
      List<SourceRecord> records = new CopyOnWriteArrayList<>();
      try (var engine = DebeziumEngine.create(Connect.class).using(config).notifying(event -> records.add(event.value()))
          .using((success, message, error) -> { if (!success) { error.printStackTrace(); System.exit(1); } }).build()) {
        new Thread(engine).start();
        while (!sql.executeQuery("select from pg_stat_replication where state = 'streaming'").next()) Thread.sleep(100);
        for (JsonNode statement : plan.get("changes")) sql.execute(statement.asText());
        for (int count = -1; count != records.size(); Thread.sleep(3000)) count = records.size();
      }
      for (SourceRecord record : records) lines.add(format(config, record));
    }
    Files.write(Path.of(args[1]), lines);
    System.exit(0);
  }

  static String format(Properties config, SourceRecord record) throws Exception {
    var line = json.createObjectNode().put("config", config.getProperty("name")).put("topic", record.topic());
    line.put("partition", record.kafkaPartition()).put("timestamp", record.timestamp());
    line.put("key", text(converter(config, "key").fromConnectData("", record.keySchema(), record.key())));
    line.put("value", text(converter(config, "value").fromConnectData("", record.valueSchema(), record.value())));
    var headers = line.putObject("headers");
    for (var header : record.headers())
      headers.put(header.key(), text(new SimpleHeaderConverter().fromConnectHeader("", "", header.schema(), header.value())));
    return line.toString();
  }

  static Converter converter(Properties config, String part) throws Exception {
    String prefix = part + ".converter.";
    Map<String, String> settings = new HashMap<>();
    for (String key : config.stringPropertyNames())
      if (key.startsWith(prefix)) settings.put(key.substring(prefix.length()), config.getProperty(key));
    var converter = (Converter) Class.forName(config.getProperty(part + ".converter")).getConstructor().newInstance();
    converter.configure(settings, part.equals("key"));
    return converter;
  }

  static String text(byte[] bytes) {
    return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
  }
}
