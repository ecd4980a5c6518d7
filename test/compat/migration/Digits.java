import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

/** Counts the events by their last digit, exactly once, until stdin is closed. The arguments are KEY=VALUE configs. */
public class Digits {
  public static void main(String[] args) throws Exception {
    var config = new Properties();
    config.put("application.id", "digits");
    config.put("processing.guarantee", "exactly_once_v2");
    config.put("default.key.serde", Serdes.StringSerde.class);
    config.put("default.value.serde", Serdes.StringSerde.class);
    for (String arg : args) config.put(arg.split("=", 2)[0], arg.split("=", 2)[1]);
    var builder = new StreamsBuilder();
    builder.<String, String>stream("events")
        .groupBy((key, value) -> value.substring(value.length() - 1))
        .count()
        .toStream()
        .mapValues(count -> count.toString())
        .peek((key, count) -> System.out.println("{\"name\":\"counted\",\"timestamp\":" + System.currentTimeMillis() + "}"))
        .to("counts");
    try (var streams = new KafkaStreams(builder.build(), config)) {
      streams.setStateListener((state, before) -> {
        if (state == KafkaStreams.State.ERROR) System.exit(1);
      });
      streams.start();
      System.in.readAllBytes();
    }
  }
}
