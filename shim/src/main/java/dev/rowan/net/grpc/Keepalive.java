package dev.rowan.net.grpc;

import java.time.Duration;

/**
 * The keepalive settings for client connections.
 *
 * @param minTime the minimum interval between two pings from a client
 * @param interval the idle time after which the server sends a ping; zero disables these pings
 * @param timeout how long the server waits for the client to acknowledge a ping
 */
public record Keepalive(Duration minTime, Duration interval, Duration timeout) {}
