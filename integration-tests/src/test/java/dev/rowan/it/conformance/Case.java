package dev.rowan.it.conformance;

/**
 * A test case for the compatibility contract.
 *
 * @param name the ids of the rules that the case checks, followed by a summary
 * @param script the requests to send, which are the same for every server
 */
public record Case(String name, Script script) {}
