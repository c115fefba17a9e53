package dev.rowan.store.watch;

/**
 * An event, encoded as a field of a WatchResponse. Its bytes must not be modified, because they are
 * shared among watchers.
 */
final class EncodedEvent {
  final long revision;
  final byte[] bytes;

  EncodedEvent(long revision, byte[] bytes) {
    this.revision = revision;
    this.bytes = bytes;
  }
}
