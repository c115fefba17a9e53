/**
 * Authentication and authorization of calls.
 *
 * <ol>
 *   <li>{@code AuthInterceptor} applies the method's {@code CallRule}. It puts the {@code
 *       Credentials} (a token or the name in a certificate) into the gRPC context.
 *   <li>{@code Authenticator} converts the credentials to a {@code Caller} when a service needs
 *       one.
 *   <li>A write carries its caller. The applier checks permissions when it applies the command, so
 *       a revocation that precedes the command in the log takes effect on every instance.
 *   <li>A read is authorized before it runs. Afterwards, its {@code ReadPermit} checks that no
 *       permission has changed in the meantime.
 * </ol>
 */
@NullMarked
package dev.rowan.api.access;

import org.jspecify.annotations.NullMarked;
