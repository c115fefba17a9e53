package dev.rowan.it.http;

import java.util.function.Consumer;

/**
 * A test case for the HTTP part of the compatibility contract.
 *
 * @param name the ids of the rules that the case checks, followed by a summary
 * @param script the requests to send, which are the same for every server
 */
record HttpCase(String name, Consumer<HttpSide> script) {}
