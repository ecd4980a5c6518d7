package samsa.upstream;

import java.io.File;
import java.util.*;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.common.record.internal.*;
import org.apache.kafka.common.security.scram.internals.*;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.security.JaasTestUtils;
import org.apache.kafka.server.common.*;

/**
 * Carries over the voters, features and users of Kafka's format step, which Samsa does not have.
 */
final class Format {
  private static final String SNAPSHOT =
      "__cluster_metadata-0/00000000000000000000-0000000000.checkpoint";

  /** Returns the arguments that bootstrap a dynamic quorum, if the directory has one. */
  static List<String> voterArguments(String metadataDir) throws Exception {
    File file = new File(metadataDir, SNAPSHOT);
    if (!file.exists()) return List.of();
    try (var snapshot = FileRecords.open(file)) {
      for (var batch : snapshot.batches())
        for (var record : batch)
          if (batch.isControlBatch()
              && ControlRecordType.parse(record.key()) == ControlRecordType.KRAFT_VOTERS)
            return List.of(
                "--initial-voters",
                ControlRecordUtils.deserializeVotersRecord(record).voters().stream()
                    .map(Format::describe)
                    .collect(Collectors.joining(",")));
    }
    return List.of();
  }

  private static String describe(VotersRecord.Voter voter) {
    int port = voter.endpoints().iterator().next().port();
    return voter.voterId() + "@localhost:" + port + ":" + voter.voterDirectoryId();
  }

  /** Lowers the feature levels and creates the users, with requests to the first broker. */
  static void apply(BootstrapMetadata bootstrap, Node broker) throws Exception {
    if (bootstrap.metadataVersion().featureLevel() < 30)
      broker.job.notes.add("wanted metadata.version " + bootstrap.metadataVersion());
    for (Feature feature : Feature.PRODUCTION_FEATURES) {
      short level = bootstrap.featureLevel(feature.featureName());
      if (feature != Feature.KRAFT_VERSION
          && level < feature.defaultLevel(MetadataVersion.LATEST_PRODUCTION))
        lower(feature.featureName(), level, broker);
    }
    for (var record : bootstrap.records())
      if (record.message() instanceof UserScramCredentialRecord user) create(user, broker);
  }

  private static void lower(String feature, short level, Node broker) throws Exception {
    var request = new UpdateFeaturesRequestData().setTimeoutMs(20000);
    request
        .featureUpdates()
        .add(
            new UpdateFeaturesRequestData.FeatureUpdateKey()
                .setFeature(feature)
                .setMaxVersionLevel(level)
                .setUpgradeType((byte) 2));
    UpdateFeaturesResponseData response = broker.send(request, 2);
    broker.job.notes.add(
        (response.errorCode() == 0 ? "" : "could not set ") + feature + "=" + level);
  }

  /** The record has no password, but all tests format their clusters with the same one. */
  private static void create(UserScramCredentialRecord user, Node broker) throws Exception {
    var mechanism =
        user.mechanism() == 1 ? ScramMechanism.SCRAM_SHA_256 : ScramMechanism.SCRAM_SHA_512;
    byte[] salted =
        new ScramFormatter(mechanism)
            .saltedPassword(
                JaasTestUtils.KAFKA_SCRAM_ADMIN_PASSWORD, user.salt(), user.iterations());
    var upsertion =
        new AlterUserScramCredentialsRequestData.ScramCredentialUpsertion()
            .setName(user.name())
            .setMechanism(user.mechanism())
            .setIterations(user.iterations())
            .setSalt(user.salt())
            .setSaltedPassword(salted);
    broker.send(new AlterUserScramCredentialsRequestData().setUpsertions(List.of(upsertion)), 0);
  }
}
