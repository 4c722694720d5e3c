package dev.cairn.config;

/**
 * The trace exporter's configuration. Immutable.
 *
 * @param address host and port of the collector
 * @param serviceName the same for all members
 * @param instanceId different for each member; empty for none
 * @param samplesPerMillion the sampling rate of calls for which the client has made no sampling decision; 0 for none
 */
public record TracingConfig(String address, String serviceName, String instanceId, long samplesPerMillion) {}
