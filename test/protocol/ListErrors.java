import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;

/** Prints Kafka's error codes as JSON lines. */
public class ListErrors {
  public static void main(String[] args) {
    for (Errors error : Errors.values()) {
      boolean isRetriable = error.exception() instanceof RetriableException;
      System.out.printf("{\"code\":%s,\"name\":\"%s\",\"retriable\":%s}%n", error.code(), error.name(), isRetriable);
    }
  }
}
