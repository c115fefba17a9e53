/**
 * The port that clients connect to.
 *
 * <ol>
 *   <li>{@code ClientPort} listens on each address. {@code ConnectionLimit} closes connections
 *       above the limit.
 *   <li>{@code TlsDetection} looks at the first byte. {@code TlsContexts} reads changed
 *       certificates before a handshake.
 *   <li>{@code ProtocolDetection} looks at the next bytes: HTTP/2 is gRPC, HTTP/1.1 goes to the
 *       http package. Everything else is closed.
 *   <li>{@code ConnectionMemory} counts what each gRPC connection holds: streams, parts of requests
 *       ({@code MessageSizeGuard}) and answers that the client doesn't read ({@code OutboundFlow}).
 *       Above the limit for all connections, the largest one is closed.
 * </ol>
 *
 * <p>The port opens before the store is loaded. Until then {@code HeldConnections} keeps gRPC
 * clients waiting. With --socket-reuse-port it opens last, because another process on the port gets
 * all connections until then.
 */
@NullMarked
package dev.rowan.net.grpc;

import org.jspecify.annotations.NullMarked;
