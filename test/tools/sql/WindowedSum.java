import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;

/** The windowed sum of sql.bench.ts in Kafka Streams. Arguments: bootstrap servers, name, state folder. */
public class WindowedSum {
  static final ObjectMapper json = new ObjectMapper();

  static KeyValue<String, Long> amountByShop(byte[] key, byte[] value) {
    try {
      JsonNode order = json.readTree(value);
      return KeyValue.pair(order.get("shop").asText(), order.get("amount").asLong());
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  public static void main(String[] args) {
    StreamsBuilder builder = new StreamsBuilder();
    builder.stream("orders", Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
        .map(WindowedSum::amountByShop)
        .groupByKey(Grouped.with(Serdes.String(), Serdes.Long()))
        .windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMinutes(1), Duration.ofHours(1)))
        .reduce(Long::sum)
        .toStream()
        .map((key, total) -> KeyValue.pair(key.key(), json.createObjectNode()
            .put("shop", key.key()).put("minute", key.window().startTime().toString()).put("total", total).toString()))
        .to(args[1], Produced.with(Serdes.String(), Serdes.String()));
    Properties config = new Properties();
    config.put("bootstrap.servers", args[0]);
    config.put("application.id", args[1]);
    config.put("state.dir", args[2]);
    config.put("processing.guarantee", "exactly_once_v2");
    config.put("producer.batch.size", "262144");
    // Without the cache, every update is written, as in Samsa.
    config.put("statestore.cache.max.bytes", "0");
    new KafkaStreams(builder.build(), config).start();
  }
}
