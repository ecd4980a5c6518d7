/** The test classes that run only if they are named. */
export const omittedClasses: readonly RegExp[] = [
  // Samsa does not have these features.
  /DelegationToken|Remote|LogDirFailure|AlterReplicaLogDirs|CordonedLogDirs|DynamicBrokerReconfiguration/,
  // These tests authenticate with Kerberos.
  /Gssapi|Sasl(Plaintext|Ssl|MultiMechanism)Consumer|SslAdmin|MultipleListeners|\.UserQuota/,
  // These tests load Java plugins into their brokers.
  /CustomQuotaCallback|MonitorablePlugins|OAuth|(SaslPlainSsl|Group)EndToEnd|RequestQuota|AlterUserScram/,
  // These tests inspect the metrics, threads or objects of a broker in their own JVM.
  /Metric|DynamicNumNetworkThreads|DynamicConnectionQuota|ClientIdQuota|ReplicationQuotas|DynamicConfigChange/,
  /AllocateProducerIds|BrokerRegistration|LogManagerIntegration|RaftClusterSnapshot/,
  // These tests read or corrupt the files in a log directory.
  /LogRecovery|ServerShutdown/,
  // The clients of these tests have self-signed certificates with the same subject.
  /\.SslEndToEnd/,
  // This tool does not use a broker.
  /ConnectPluginPath/,
]

/** This test restarts its nodes with another cluster id, and relies on Kafka's meta.properties to override that id. */
export const omittedMethod = 'testOldBootstrapMetadataFile'
