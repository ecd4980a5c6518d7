import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/** Makes calls with Kafka's Java client at its defaults. See library.ts for the protocol. */
public class Calls {
  static final Map<String, AutoCloseable> CLIENTS = new ConcurrentHashMap<>();
  final String name, bootstrap;

  Calls(String name, String bootstrap) {
    this.name = name;
    this.bootstrap = bootstrap;
  }

  public static void main(String[] args) {
    var threads = Executors.newCachedThreadPool();
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      String[] words = lines.nextLine().split(" ");
      threads.submit(() -> {
        try {
          Object result = new Calls(words[2], words[3]).call(words[1], Arrays.copyOfRange(words, 4, words.length));
          System.out.println(words[0] + " ok " + result);
        } catch (Exception error) {
          System.out.println(words[0] + " error " + textOf(error));
        }
      });
    }
    Runtime.getRuntime().halt(0);
  }

  static String textOf(Throwable error) {
    if (error.getCause() != null) return textOf(error.getCause());
    return error.getClass().getSimpleName() + " " + String.valueOf(error.getMessage()).replaceAll("\\s+", " ");
  }

  Object call(String call, String[] args) throws Exception {
    switch (call) {
      case "write":
        var record = new ProducerRecord<String, String>(args[0], Integer.valueOf(args[1]), null, args[2]);
        return client(() -> producer()).send(record).get().offset();
      case "transact":
        return transact(args[0], args[1], args[2]);
      case "consume":
        return consume(args[0]);
      case "end":
        var partition = new TopicPartition(args[0], Integer.parseInt(args[1]));
        return client(() -> consumer()).endOffsets(List.of(partition)).get(partition);
      case "create":
        return admin().createTopics(List.of(new NewTopic(args[0], 1, (short) 2))).all().get();
      case "describe":
        return admin().describeTopics(List.of(args[0])).allTopicNames().get().get(args[0]).partitions().size();
      case "close":
        if (CLIENTS.containsKey(name)) CLIENTS.remove(name).close();
        return "";
      default:
        throw new IllegalArgumentException(call);
    }
  }

  String transact(String topic, String id, String value) {
    boolean isNew = !CLIENTS.containsKey(name);
    var producer = client(() -> producer("transactional.id", id));
    if (isNew) producer.initTransactions();
    try {
      producer.beginTransaction();
      for (int partition = 0; partition < 3; partition++) producer.send(new ProducerRecord<>(topic, partition, null, value));
      producer.commitTransaction();
      return "committed";
    } catch (KafkaException error) {
      // After a fatal error, this call throws too.
      producer.abortTransaction();
      return "aborted " + textOf(error);
    }
  }

  String consume(String topic) {
    var consumer = client(() -> consumer("group.id", topic, "auto.offset.reset", "earliest"));
    if (consumer.subscription().isEmpty()) consumer.subscribe(List.of(topic));
    var values = new StringJoiner(",");
    consumer.poll(Duration.ofMillis(200)).forEach(record -> values.add(record.value()));
    return values.toString();
  }

  @SuppressWarnings("unchecked")
  <T extends AutoCloseable> T client(Supplier<T> create) {
    return (T) CLIENTS.computeIfAbsent(name, unused -> create.get());
  }

  Map<String, Object> config(String... pairs) {
    var config = new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap));
    for (int i = 0; i < pairs.length; i += 2) config.put(pairs[i], pairs[i + 1]);
    return config;
  }

  Admin admin() {
    return client(() -> Admin.create(config()));
  }

  KafkaProducer<String, String> producer(String... pairs) {
    return new KafkaProducer<>(config(pairs), new StringSerializer(), new StringSerializer());
  }

  KafkaConsumer<String, String> consumer(String... pairs) {
    return new KafkaConsumer<>(config(pairs), new StringDeserializer(), new StringDeserializer());
  }
}
