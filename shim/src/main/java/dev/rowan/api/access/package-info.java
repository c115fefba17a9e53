/**
 * Authentication and authorization of calls.
 *
 * <ol>
 *   <li>{@code AuthInterceptor} applies the method's {@code CallRule}. It puts the {@code
 *       Credentials}, a token or a certificate's name, into gRPC's context.
 *   <li>{@code Authenticator} turns them into a {@code Caller} when a service needs it.
 *   <li>A write carries its caller. The applier checks permissions when the command's turn comes,
 *       so a permission that was revoked earlier in the order is gone on every instance.
 *   <li>A read is checked before, and its {@code ReadPermit} checks afterwards that no permission
 *       has changed meanwhile.
 * </ol>
 */
@NullMarked
package dev.rowan.api.access;

import org.jspecify.annotations.NullMarked;
