package samsa.upstream;

import java.io.*;
import java.security.*;
import java.util.*;

/** Translates the TLS configs of a test into the formats that Samsa reads. */
final class Tls {
  /** The equivalent of the principal builder of SslEndToEndAuthorizationTest. */
  private static final String MAPPING_RULES =
      "RULE:^O=A server.*$/server/,RULE:^.*CN=super-user$/server/,DEFAULT";

  private static KeyPair keyPair;

  /** Returns the key of all certificates, because generating one takes longer than a test. */
  static synchronized KeyPair keyPair() throws GeneralSecurityException {
    if (keyPair == null) keyPair = KeyPairGenerator.getInstance("RSA").generateKeyPair();
    return keyPair;
  }

  static void translate(Map<String, String> configs) throws Exception {
    for (String key : List.copyOf(configs.keySet()))
      if (key.matches(".*ssl\\.(key|trust)store\\.location"))
        convertToPem(configs, key.replaceFirst("location$", ""));
    if (configs.getOrDefault("principal.builder.class", "").contains(".SslEndToEnd")) {
      configs.remove("principal.builder.class");
      configs.put("ssl.principal.mapping.rules", MAPPING_RULES);
    }
  }

  private static void convertToPem(Map<String, String> configs, String prefix) throws Exception {
    if ("PEM".equals(configs.put(prefix + "type", "PEM"))) return;
    char[] password = configs.remove(prefix + "password").toCharArray();
    File source = new File(configs.get(prefix + "location"));
    KeyStore store = KeyStore.getInstance(source, password);
    File target = File.createTempFile("store", ".pem");
    try (var out = new PrintStream(target)) {
      for (String alias : Collections.list(store.aliases())) {
        if (store.isKeyEntry(alias))
          print(out, "PRIVATE KEY", store.getKey(alias, password).getEncoded());
        print(out, "CERTIFICATE", store.getCertificate(alias).getEncoded());
      }
    }
    configs.put(prefix + "location", target.getPath());
  }

  private static void print(PrintStream out, String label, byte[] bytes) {
    String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes);
    out.printf("-----BEGIN %s-----\n%s\n-----END %1$s-----\n", label, text);
  }
}
