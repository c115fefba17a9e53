package dev.rowan.store.watch;

/** An event as a field of a WatchResponse. Watchers share it, so its bytes must not change. */
final class EncodedEvent {
  final long revision;
  final byte[] bytes;

  EncodedEvent(long revision, byte[] bytes) {
    this.revision = revision;
    this.bytes = bytes;
  }
}
