package dev.cairn.cluster.bootstrap;

import dev.cairn.cluster.peer.PeerQueries;
import dev.cairn.dns.Names;
import dev.cairn.transport.eventloop.EventLoops;
import java.util.function.Consumer;

/**
 * Immutable. The services through which a member finds its cluster.
 *
 * @param peers sends requests to the configured members
 * @param loops the event loops for connections to a discovery service
 * @param expectName sets the name that the certificates of all other members must contain; not called if their host
 *     names are checked
 */
public record BootstrapServices(PeerQueries peers, Names names, EventLoops loops, Consumer<String> expectName) {}
