package dev.rowan.store.access;

import dev.rowan.store.request.Caller;
import org.jspecify.annotations.Nullable;

/** Verifies JSON web tokens. Implementations must be thread-safe. */
public interface SignedTokens {
  /** Returns the user that a token identifies, or null if the token is invalid. */
  Caller.@Nullable AuthenticatedUser holder(String token);
}
