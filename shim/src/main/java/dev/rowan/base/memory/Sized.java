package dev.rowan.base.memory;

/** A response other than a protobuf message whose encoded size is known before it is sent. */
public interface Sized {
  int size();
}
