/** The test classes that run only if they are named. */
export const omittedClasses: readonly RegExp[] = [
  // The adapter supports neither JKS keystores, nor the JAAS file that these tests install for the whole JVM.
  /Sasl|Ssl|OAuth|MultipleListeners|DynamicBrokerReconfiguration|EndToEndAuthorization|\.User(ClientId)?Quota/,
  // Samsa does not have these features.
  /Gssapi|DelegationToken|Remote|CustomQuotaCallback|MonitorablePlugins|LogDirFailure|AlterReplicaLogDirs/,
  // These tests inspect the metrics or the threads of a broker in their own JVM.
  /Metric|DynamicNumNetworkThreads|DynamicConnectionQuota/,
  // This tool does not use a broker.
  /ConnectPluginPath/,
]
