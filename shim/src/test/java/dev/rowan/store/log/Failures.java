package dev.rowan.store.log;

import dev.rowan.dialects.LogException;
import java.io.IOException;

/** Creates each kind of {@link LogException} by its name in a table. */
final class Failures {
  private Failures() {}

  static LogException named(String kind) {
    String message = "expected by the test";
    return switch (kind) {
      case "Conflict" -> new LogException.Conflict(message);
      case "Pruned" -> new LogException.Pruned(message);
      case "Unavailable" -> new LogException.Unavailable(message, new IOException());
      case "ServerChanged" -> new LogException.ServerChanged(message);
      case "Rewound" -> new LogException.Rewound(message);
      case "UnknownOutcome" -> new LogException.UnknownOutcome(message, new IOException());
      case "Full" -> new LogException.Full(message, new IOException());
      case "Rejected" -> new LogException.Rejected(message, new IOException());
      case "Corrupt" -> new LogException.Corrupt(message, null);
      case "Vanished" -> new LogException.Vanished(message);
      default -> throw new IllegalArgumentException(kind);
    };
  }
}
