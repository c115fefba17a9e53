/**
 * The port that clients connect to.
 *
 * <ol>
 *   <li>{@code ClientPort} listens on each address. {@code ConnectionLimit} closes connections that
 *       exceed the limit.
 *   <li>{@code TlsDetection} inspects the first byte. {@code TlsContexts} reloads changed
 *       certificates before a handshake.
 *   <li>{@code ProtocolDetection} inspects the next bytes: HTTP/2 goes to gRPC, and HTTP/1.1 goes
 *       to the http package. Any other connection is closed.
 *   <li>{@code ConnectionMemory} tracks the memory that each gRPC connection uses for streams,
 *       partial requests ({@code MessageSizeGuard}) and responses that the client hasn't read
 *       ({@code OutboundFlow}). When the total for all connections exceeds the limit, the
 *       connection that uses the most is closed.
 * </ol>
 *
 * <p>The port opens before the store is loaded, and {@code HeldConnections} keeps gRPC clients
 * waiting until loading is complete. With --socket-reuse-port the port opens last, so that another
 * process on the same port receives all connections until then.
 */
@NullMarked
package dev.rowan.net.grpc;

import org.jspecify.annotations.NullMarked;
