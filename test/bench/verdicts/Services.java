import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Java services of the verdict benchmark. The argument names one, and BUG=1 plants its bug. */
public class Services {
  static final boolean hasBug = "1".equals(System.getenv("BUG"));

  public static void main(String[] args) throws Exception {
    boolean isTransactional = args[0].equals("invoicer");
    Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", System.getenv("KAFKA_BROKERS")));
    if (isTransactional) config.put("transactional.id", "shop");
    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    if (isTransactional) producer.initTransactions();
    config.putAll(Map.of("group.id", "shop", "auto.offset.reset", "earliest", "enable.auto.commit", false));
    config.put("isolation.level", "read_committed");
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of("orders"));
    while (true) {
      var records = consumer.poll(Duration.ofMillis(100));
      if (records.isEmpty()) continue;
      Map<TopicPartition, OffsetAndMetadata> offsets = records.nextOffsets();
      // The bug of "relay": it commits before it sends.
      if (!isTransactional && hasBug) consumer.commitSync(offsets);
      if (isTransactional) producer.beginTransaction();
      List<Future<?>> sends = new ArrayList<>();
      for (var record : records) sends.add(producer.send(new ProducerRecord<>("invoices", record.key(), record.value())));
      for (var send : sends) send.get();
      if (isTransactional && !hasBug) producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
      if (isTransactional) producer.commitTransaction();
      // The bug of "invoicer": it commits the offsets outside the transaction.
      if (isTransactional == hasBug) consumer.commitSync(offsets);
    }
  }
}
