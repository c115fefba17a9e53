/**
 * Serves HTTP/1.1 alongside gRPC: pages such as /health and /metrics, and the JSON gateway.
 *
 * <p>{@code HttpConnection} handles the requests of a connection sequentially, and reads chunks of
 * a body as the request's {@code Exchange} asks for them. {@code Route} chooses between a page and
 * the gateway. {@code GatewayExchange} converts each JSON object to a message and makes an
 * in-process gRPC call, so that the call passes through the same checks as any other. {@code
 * GatewayReplies} converts the replies to JSON, which {@code WebSocketConnection} sends as text
 * messages on a WebSocket.
 */
@NullMarked
package dev.rowan.api.http;

import org.jspecify.annotations.NullMarked;
