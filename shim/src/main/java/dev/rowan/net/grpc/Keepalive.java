package dev.rowan.net.grpc;

import java.time.Duration;

/**
 * Pings on client connections.
 *
 * @param minTime minimum time between two pings of a client
 * @param interval time without traffic after which the server pings; zero for never
 * @param timeout time for the client to answer a ping
 */
public record Keepalive(Duration minTime, Duration interval, Duration timeout) {}
