/**
 * HTTP/1.1 next to gRPC: pages such as /health and /metrics, and the JSON gateway.
 *
 * <p>{@code HttpConnection} takes the requests of a connection one after the other, and parts of a
 * body as its {@code Exchange} asks for them. {@code Route} chooses a page or the gateway. {@code
 * GatewayExchange} turns each JSON object into a message and makes a gRPC call within the process,
 * so the call meets the same checks as any other. {@code GatewayReplies} turns the answers into
 * JSON, and {@code WebSocketConnection} into text messages.
 */
@NullMarked
package dev.rowan.api.http;

import org.jspecify.annotations.NullMarked;
