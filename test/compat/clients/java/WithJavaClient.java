import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The client program for Kafka's Java client. The first argument is the group protocol. See ../program.ts. */
public class WithJavaClient {
  static final BufferedReader input = new BufferedReader(new InputStreamReader(System.in));

  public static void main(String[] args) throws Exception {
    String groupProtocol = args[0], role = args[1], bootstrap = args[2], topic = args[3];
    switch (role) {
      case "produce" -> produce(Map.of("bootstrap.servers", bootstrap), topic);
      case "transact" -> produce(Map.of("bootstrap.servers", bootstrap, "transactional.id", topic), topic);
      case "probe" -> probe(bootstrap, topic);
      case "consume" -> consume(bootstrap, topic, groupProtocol);
      default -> throw new IllegalArgumentException("unknown role " + role);
    }
  }

  static void produce(Map<String, Object> config, String topic) throws Exception {
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      boolean isTransactional = config.containsKey("transactional.id");
      if (isTransactional) producer.initTransactions();
      for (String line; (line = input.readLine()) != null; ) {
        String[] words = line.split(" ");
        if (isTransactional) producer.beginTransaction();
        List<Future<?>> results = new ArrayList<>();
        for (int i = 1; i < words.length; i++) {
          String[] record = words[i].split(":");
          results.add(producer.send(new ProducerRecord<>(topic, record[0], record[1])));
        }
        for (Future<?> result : results) result.get();
        if (words[0].equals("commit")) producer.commitTransaction();
        if (words[0].equals("abort")) producer.abortTransaction();
        System.out.println("done");
      }
    }
  }

  static void probe(String bootstrap, String topic) throws Exception {
    Map<String, Object> config = Map.of(
        "bootstrap.servers", bootstrap,
        "enable.idempotence", false,
        "linger.ms", 0,
        "request.timeout.ms", 2000,
        "delivery.timeout.ms", 2000,
        "reconnect.backoff.max.ms", 200);
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      for (String line; (line = input.readLine()) != null; ) {
        String[] record = line.split("[ :]");
        try {
          producer.send(new ProducerRecord<>(topic, record[1], record[2])).get();
        } catch (ExecutionException error) {
          System.out.println("failed " + error.getCause());
        }
        System.out.println("done");
      }
    }
  }

  static void consume(String bootstrap, String topic, String groupProtocol) {
    Map<String, Object> config = Map.of(
        "bootstrap.servers", bootstrap,
        "group.id", topic,
        "group.protocol", groupProtocol,
        "auto.offset.reset", "earliest",
        "isolation.level", "read_committed");
    var endOfInput = CompletableFuture.supplyAsync(() -> input.lines().count());
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (!endOfInput.isDone()) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          System.out.println(
              "record " + record.partition() + " " + record.offset() + " " + record.key() + ":" + record.value());
        }
      }
    }
  }
}
