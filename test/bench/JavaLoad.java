import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Generates load with Kafka's Java client. Reads one job from each line of the input, and prints its result as JSON.
 * One process runs all jobs, so that the client's own JVM stays warm.
 */
public class JavaLoad {
  public static void main(String[] args) throws Exception {
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String[] job = line.split(" ");
      int partitions = Integer.parseInt(job[3]);
      if (job[0].equals("consume")) consume(job[1], job[2], partitions, Long.parseLong(job[4]));
      else produce(job[1], job[2], partitions, job[4], Integer.parseInt(job[5]), job[6], job[7], Double.parseDouble(job[8]));
    }
  }

  /** Writes as fast as possible for some seconds. */
  static void produce(String servers, String topic, int partitions, String acks, int recordBytes, String batchBytes, String codec, double seconds)
      throws Exception {
    Map<String, Object> config =
        Map.of("bootstrap.servers", servers, "acks", acks, "batch.size", batchBytes, "compression.type", codec, "linger.ms", "5");
    var value = new byte[recordBytes];
    new Random(1).nextBytes(value);
    var failure = new AtomicReference<Exception>();
    try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      producer.partitionsFor(topic);
      long records = 0;
      long begun = System.nanoTime();
      while (System.nanoTime() - begun < seconds * 1e9) {
        var record = new ProducerRecord<byte[], byte[]>(topic, (int) (records++ % partitions), null, value);
        producer.send(record, (metadata, error) -> failure.compareAndSet(null, error));
      }
      producer.flush();
      if (failure.get() != null) throw failure.get();
      printResult(records * recordBytes, begun);
    }
  }

  /** Reads a topic whose record values add up to this many bytes. */
  static void consume(String servers, String topic, int partitions, long bytes) {
    Map<String, Object> config =
        Map.of("bootstrap.servers", servers, "auto.offset.reset", "earliest", "receive.buffer.bytes", "2097152");
    try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.partitionsFor(topic);
      consumer.assign(IntStream.range(0, partitions).mapToObj(index -> new TopicPartition(topic, index)).toList());
      long read = 0;
      long begun = System.nanoTime();
      while (read < bytes) {
        for (var record : consumer.poll(Duration.ofMillis(100))) read += record.value().length;
        if (System.nanoTime() - begun > 120e9) throw new IllegalStateException("Read only " + read + " of " + bytes + " bytes in two minutes.");
      }
      printResult(read, begun);
    }
  }

  static void printResult(long bytes, long begun) {
    System.out.println("{\"bytes\":" + bytes + ",\"seconds\":" + (System.nanoTime() - begun) / 1e9 + "}");
  }
}
