import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;
import org.apache.kafka.streams.state.Stores;

/** Reads one history per line from record.fixture.ts, runs it in TopologyTestDriver, and prints one line with its results. */
public class Recorder {
  public static void main(String[] args) throws Exception {
    Properties config = new Properties();
    config.put("application.id", "recorder");
    config.put("state.dir", args[0]);
    config.put("default.key.serde", Serdes.StringSerde.class);
    config.put("default.value.serde", Serdes.StringSerde.class);
    config.put("statestore.cache.max.bytes", 0);
    config.put("dsl.store.suppliers.class", BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers.class);
    // By default, unmatched records are emitted at most once per second of wall-clock time.
    config.put("__emit.interval.ms.kstreams.outer.join.spurious.results.fix__", 0L);
    new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> run(line.split(";"), config));
  }

  static void run(String[] history, Properties config) {
    List<String> results = new ArrayList<>();
    StreamsBuilder builder = new StreamsBuilder();
    build(builder, history[0].split(" ")).foreach((key, result) -> results.add(result));
    try (TopologyTestDriver driver = new TopologyTestDriver(builder.build(), config)) {
      for (int index = 1; index < history.length; index++) {
        String[] record = history[index].split(" ");
        driver.createInputTopic(record[0], new StringSerializer(), new StringSerializer())
            .pipeInput(record[1], record[2].equals("null") ? null : record[2], Long.parseLong(record[3]));
      }
    }
    System.out.println(String.join(";", results));
  }

  static KStream<?, String> build(StreamsBuilder builder, String[] options) {
    String operator = options[0];
    Duration size = millis(options[1]), every = millis(options[2]), grace = millis(options[3]);
    KStream<String, String> left = builder.stream("left");
    if (options[4].equals("filter")) left = left.filter((key, value) -> !key.equals("c"));
    if (options[4].equals("keyBy")) left = left.selectKey((key, value) -> key.equals("c") ? "a" : key);
    ValueJoiner<String, String, String> pair = (a, b) -> a + "+" + b;
    if (operator.startsWith("table")) {
      KTable<String, String> table =
          builder.table("right", Materialized.as(Stores.persistentVersionedKeyValueStore("rows", Duration.ofDays(30))));
      return operator.endsWith("left") ? left.leftJoin(table, pair) : left.join(table, pair);
    }
    if (operator.startsWith("join")) {
      KStream<String, String> right = builder.stream("right");
      JoinWindows within = JoinWindows.ofTimeDifferenceAndGrace(size, grace);
      return operator.endsWith("left") ? left.leftJoin(right, pair, within) : left.join(right, pair, within);
    }
    // Kafka Streams passes tombstones to aggregators. Samsa's callbacks never receive null.
    KGroupedStream<String, String> grouped = left.filter((key, value) -> value != null).groupByKey();
    Aggregator<String, String, String> add = (key, value, sum) -> sum + "," + value;
    KTable<Windowed<String>, String> windows = operator.startsWith("session")
        ? grouped.windowedBy(SessionWindows.ofInactivityGapAndGrace(size, grace))
            .aggregate(() -> "", add, (key, a, b) -> a + b, Materialized.with(Serdes.String(), Serdes.String()))
        : grouped.windowedBy(TimeWindows.ofSizeAndGrace(size, grace).advanceBy(every))
            .aggregate(() -> "", add, Materialized.with(Serdes.String(), Serdes.String()));
    if (operator.endsWith("final")) windows = windows.suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded()));
    return windows.toStream().filter((key, sum) -> sum != null)
        .mapValues((key, sum) -> key.key() + " " + key.window().start() + " " + key.window().end() + " " + sum);
  }

  static Duration millis(String text) {
    return Duration.ofMillis(Long.parseLong(text));
  }
}
