package dev.rowan.server;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * What an instance needs from its process.
 *
 * @param clientUrls where clients reach this instance
 * @param loop the current event loop, or another executor if the caller isn't on one
 * @param fatal ends the process after an error that the instance can't recover from
 */
record Host(
    Supplier<List<String>> clientUrls, Supplier<Executor> loop, Consumer<Throwable> fatal) {}
