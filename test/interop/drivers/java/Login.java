import java.io.IOException;
import java.nio.file.Files;
import java.util.*;

/** A SCRAM login over TLS, as client settings and as options of Kafka's tools. */
record Login(String user, String password, String mechanism) {
  private static final String CA_FILE = System.getenv("INTEROP_CA_FILE");

  /** Null for a plaintext cluster. */
  static final Login DRIVER = CA_FILE == null ? null : new Login(System.getenv("INTEROP_USER"), System.getenv("INTEROP_PASSWORD"), "SCRAM-SHA-512");

  private static String quoted(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }

  Map<String, String> settings() {
    return Map.of(
        "security.protocol", "SASL_SSL",
        "ssl.truststore.type", "PEM",
        "ssl.truststore.location", CA_FILE,
        "sasl.mechanism", mechanism,
        "sasl.jaas.config", "org.apache.kafka.common.security.scram.ScramLoginModule required username=" + quoted(user) + " password=" + quoted(password) + ";");
  }

  List<String> optionsFor(String tool) throws IOException {
    var file = Files.createTempFile("login", ".properties");
    file.toFile().deleteOnExit();
    var properties = new Properties();
    properties.putAll(settings());
    try (var out = Files.newOutputStream(file)) {
      properties.store(out, null);
    }
    return List.of(configOption(tool), file.toString());
  }

  /** Kafka 4.3 still takes the options of 3.9, but adds a deprecation warning to the output. */
  private static String configOption(String tool) {
    if (!KafkaUtils.version().startsWith("3.")) return "--command-config";
    return switch (tool) {
      case "ConsoleProducer" -> "--producer.config";
      case "consumer.ConsoleConsumer" -> "--consumer.config";
      case "LeaderElectionCommand" -> "--admin.config";
      default -> "--command-config";
    };
  }
}
